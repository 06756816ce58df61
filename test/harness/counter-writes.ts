/** The writes of a `CountingWriter`, through the library and through kvorumctl. */
import { type Client, compare, getOp, isOutcomeUnknown, putOp, toText } from "@kvorum/client";
import type { Ctl } from "./ctl.ts";

interface Operands {
  readonly counter: string;
  readonly item: string;
  readonly value: string;
}

export interface CounterWrites {
  /** Puts the counter. */
  readonly put: (operands: Operands) => Promise<{ previous: string }>;
  /** Puts the counter in both branches. If the item is missing, it also creates the item and reads the counter. */
  readonly txn: (operands: Operands) => Promise<{ succeeded: boolean; read: string }>;
  /** Deletes the item. */
  readonly del: (operands: Operands) => Promise<{ deleted: number; previous: string }>;
}

/** Takes an error of the library, or one that quotes kvorumctl's stderr. */
export function reportsUnknownOutcome(error: unknown): boolean {
  return isOutcomeUnknown(error) || String(error).includes("Error: the outcome is unknown");
}

export function libraryWrites({ kv }: Client): CounterWrites {
  return {
    async put({ counter, value }) {
      const { prevKv } = await kv.put({ key: counter, value, prevKv: true });
      return { previous: toText(prevKv?.value) };
    },
    async txn({ counter, item, value }) {
      const { succeeded, responses } = await kv.txn({
        compare: [compare(item, "version", "=", 0)],
        success: [putOp(counter, value), putOp(item, value), getOp(counter)],
        failure: [putOp(counter, value)],
      });
      return { succeeded, read: toText(responses[2]?.responseRange?.kvs[0]?.value) };
    },
    async del({ item }) {
      const { deleted, prevKvs } = await kv.deleteRange({ key: item, prevKv: true });
      return { deleted, previous: toText(prevKvs[0]?.value) };
    },
  };
}

export function commandWrites(ctl: Pick<Ctl, "run">): CounterWrites {
  const run = async (args: readonly string[], input = ""): Promise<string[]> => {
    const { code, stdout, stderr } = await ctl.run(args, { input });
    if (code !== 0 || stderr.includes("Error:")) throw new Error(`exit ${code}\n${stderr}`);
    return stdout.trimEnd().split("\n");
  };
  return {
    async put({ counter, value }) {
      const [, , previous = ""] = await run(["put", counter, value, "--prev-kv"]);
      return { previous };
    },
    async txn({ counter, item, value }) {
      const put = `put ${counter} ${value}`;
      const input = `version("${item}") = "0"\n\n${put}\nput ${item} ${value}\nget ${counter}\n\n${put}\n\n`;
      const lines = await run(["txn"], input);
      return { succeeded: lines[0] === "SUCCESS", read: lines.at(-1)! };
    },
    async del({ item }) {
      const [deleted, , previous = ""] = await run(["del", item, "--prev-kv"]);
      return { deleted: Number(deleted), previous };
    },
  };
}
