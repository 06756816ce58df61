/** Plans a copy or a move of keys. */
import type { KeyValue } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { toBytes } from "../../go/byte-string.ts";
import type { ProgressBar } from "../../host/progress.ts";
import { oneKey, startsWith, withPrefix } from "../../input/key-range.ts";
import { shown } from "../../printers/key-text.ts";
import { pagesOf, type Store } from "../../keyspace/pages.ts";
import { overwriteError, type Plan, putEdit } from "../../bulk/plan.ts";
import { isEmpty, readKeysToPlan } from "../../bulk/read-keys.ts";

export interface CopyOrder {
  readonly source: string;
  readonly destination: string;
  /** True if the source and the destination are prefixes, false if they are single keys. */
  readonly isPrefix: boolean;
  readonly isMove: boolean;
  /** Overwrites destination keys that have a different value. */
  readonly force: boolean;
}

/** Returns the revision at which the source was read. */
export async function planCopy(
  plan: Plan,
  store: Store,
  order: CopyOrder,
  bar: ProgressBar,
): Promise<number> {
  const rangeOf = order.isPrefix ? withPrefix : oneKey;
  const isFresh = await isEmpty(store, rangeOf(order.destination));
  const targetOf = renamer(order);
  let revision = 0;
  for await (const page of pagesOf(store, rangeOf(order.source))) {
    const targets = page.kvs.map(({ key }) => targetOf(key));
    const present = isFresh ? [] : await readKeysToPlan(store, targets);
    for (const [i, from] of page.kvs.entries()) {
      await planKey(plan, order, { from, target: targets[i]!, there: present[i] });
    }
    bar.advance(plan.length + plan.unchanged);
    ({ revision } = page);
  }
  return revision;
}

function renamer(order: CopyOrder): (key: Uint8Array) => Uint8Array {
  const [source, destination] = [toBytes(order.source), toBytes(order.destination)];
  return (key) => {
    const target = Buffer.concat([destination, key.subarray(source.length)]);
    if (target.length === 0) {
      throw new CtlError(ExitCode.badArgs, `${shown(key)} would become an empty key`);
    }
    if (!order.isPrefix || !startsWith(target, source)) return target;
    const text = `${shown(key)} would become ${shown(target)}, which is still under the source prefix`;
    throw new CtlError(ExitCode.badArgs, text);
  };
}

interface Pair {
  readonly from: KeyValue;
  readonly target: Uint8Array;
  /** The current version at the destination. */
  readonly there: KeyValue | undefined;
}

async function planKey(
  plan: Plan,
  { isMove, force }: CopyOrder,
  { from, target, there }: Pair,
): Promise<void> {
  const isCopied = there?.lease === from.lease && Buffer.compare(there.value, from.value) === 0;
  if (there !== undefined && !isCopied && !force) throw overwriteError(target);
  if (isCopied && !isMove) return void plan.unchanged++;
  const { key, modRevision, value: previous } = from;
  await plan.add(
    isCopied
      ? { action: "keep", key: target, modRevision: there.modRevision }
      : putEdit({ ...from, key: target }, there),
    isMove
      ? { action: "delete", key, modRevision, previous }
      : { action: "keep", key, modRevision },
  );
}
