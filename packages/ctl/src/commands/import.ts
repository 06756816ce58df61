/** `import` and `apply`: write the keys of a file. */
import type { Command, CommandContext } from "../command.ts";
import { toBytes } from "../go/byte-string.ts";
import { keyCount } from "../keyspace/key-count.ts";
import { confirmDeletion } from "../keyspace/confirm-deletion.ts";
import {
  type ApplyOptions,
  FileApplier,
  isEmpty,
  missingKeys,
  refuseLostLeases,
} from "../keyspace/apply-file.ts";
import type { InputFormat } from "../keyspace/files/formats.ts";
import { type KeyFile, readKeyFile } from "../keyspace/files/key-file.ts";
import { PlanPrinter } from "../keyspace/plan.ts";
import { badArguments } from "./arguments.ts";

function fileArgument({ args }: CommandContext, name: string): string {
  const [path] = args;
  if (path === undefined || args.length > 1) throw badArguments(`${name} takes one file, or -`);
  return path;
}

function readFile(context: CommandContext, name: string): Promise<KeyFile> {
  const { flags, host } = context;
  const format = flags.changed("format") ? (flags.string("format") as InputFormat) : undefined;
  const prefix = flags.changed("prefix") ? toBytes(flags.string("prefix")) : undefined;
  return readKeyFile(fileArgument(context, name), host, { format, prefix });
}

/** Named differently because `import` is a word of the language. */
export const importKeys: Command = async (context) => {
  const { flags, print, session } = context;
  const file = await readFile(context, "import");
  const { prefix, leases } = file;
  const store = await session();
  const ignoresLeases = flags.bool("ignore-leases");
  if (!ignoresLeases) await refuseLostLeases(store, leases);
  const isDryRun = flags.bool("dry-run");
  const plan = new PlanPrinter({ print, format: store.printer.format, isDryRun });
  let written = 0;
  const options: ApplyOptions = {
    isDryRun,
    ignoresLeases,
    onChanges: (changes) => (isDryRun ? plan.add(changes) : void (written += changes.length)),
  };
  const applier = new FileApplier(store, file, options);
  const isFresh = prefix !== undefined && (await isEmpty(store, prefix));
  if (!isFresh && !flags.bool("force")) await applier.refuseOverwriting();
  await applier.write(isFresh);
  await file.close();
  const { revision, unchanged } = applier;
  if (isDryRun) {
    await plan.end({ unchanged, revision });
    return undefined;
  }
  return {
    kind: "listing",
    lines: () => {
      const text = `${keyCount(written)} imported`;
      return [unchanged === 0 ? text : `${text}, ${unchanged} unchanged`];
    },
    json: () => ({ ...(written === 0 ? {} : { revision }), written, unchanged }),
  };
};

/** The prefix below which keys that the file lacks are deleted. */
function prunedPrefix({ flags }: CommandContext, file: KeyFile): Uint8Array {
  // Such a file often comes from a program that has failed.
  const isEmptyFile = file.keys === 0 && file.prefix === undefined;
  if (isEmptyFile) throw badArguments("the file is empty, so --prune deletes nothing");
  const given = flags.changed("prefix") ? toBytes(flags.string("prefix")) : undefined;
  const prefix = given ?? file.prefix;
  if (prefix !== undefined) return prefix;
  throw badArguments("the file names no prefix, so --prune needs one: --prefix /app/");
}

export const apply: Command = async (context) => {
  const { flags, host, print, session } = context;
  const file = await readFile(context, "apply");
  const pruned = flags.bool("prune") ? prunedPrefix(context, file) : undefined;
  const store = await session();
  const [isDryRun, ignoresLeases] = [flags.bool("dry-run"), flags.bool("ignore-leases")];
  if (!ignoresLeases) await refuseLostLeases(store, file.leases);
  const plan = new PlanPrinter({ print, format: store.printer.format, isDryRun });
  const applier = new FileApplier(store, file, {
    isDryRun,
    ignoresLeases,
    onChanges: (changes) => plan.add(changes),
  });
  const missing = pruned === undefined ? [] : await missingKeys(store, file, pruned);
  if (!isDryRun) await confirmDeletion(host, missing.length);
  await applier.write();
  await file.close();
  await applier.delete(missing);
  await plan.end({ unchanged: applier.unchanged, revision: applier.revision });
  return undefined;
};
