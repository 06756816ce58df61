/** `history purge`: permanently removes the history of a key or a prefix. */
import type { PurgeResponse } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { promptYesNo } from "../../io/confirm.ts";
import { type Erasure, eraseFiles, isComplete, erasureErrors } from "./purge-erase.ts";
import { pluralize, previewPurge } from "./purge-preview.ts";
import { inferScope, knownKeyScope, prefixScope, type PurgeScope } from "./purge-scope.ts";
import type { Listing } from "../../report.ts";
import { badArguments } from "../shared/arguments.ts";
import { withUnsupportedMessage } from "../shared/kvorum-rpc.ts";

const UNSUPPORTED_MESSAGE =
  "etcd cannot purge the history of individual keys, only compact all keys; this command requires Kvorum";
const RESIDUAL_DATA_NOTE =
  "what remains: the current values, exports, backups made before the compaction, key names (the purged name too), " +
  "and freed disk blocks until the file system reuses them";

interface Outcome {
  readonly scope: PurgeScope;
  readonly response: PurgeResponse;
  /** Undefined if no erasure was attempted because the etcd API still serves the values. */
  readonly erasure: Erasure | undefined;
  readonly mustErase: boolean;
}

export const historyPurge: Command = async (context) => {
  const { flags, io, session, print } = context;
  const scope = await withUnsupportedMessage(resolveScope(context), UNSUPPORTED_MESSAGE);
  const { client, call, checkWritable } = await session();
  const mustErase = flags.bool("erase");
  if (flags.bool("dry-run")) {
    return withUnsupportedMessage(previewPurge(client, scope, mustErase), UNSUPPORTED_MESSAGE);
  }
  await checkWritable();
  if (!flags.bool("yes") && !(await promptYesNo(io, confirmationPrompt(scope, mustErase)))) {
    throw new CtlError(ExitCode.interrupted, "nothing was removed");
  }
  const response = await withUnsupportedMessage(
    call((options) => client.history.purge(scope.range, options)),
    UNSUPPORTED_MESSAGE,
  );
  const isStillReadable = response.uncompacted > 0;
  const request = {
    compactRevision: isStillReadable ? getRevision(response) : 0,
    force: mustErase,
  };
  const erasure = mustErase || !isStillReadable ? await eraseFiles(client, request) : undefined;
  const report = purgeReport({ scope, response, erasure, mustErase });
  if (!mustErase || isComplete(erasure!)) return report;
  await print(report);
  // Members of older releases do not record that a purged name was an exact key.
  const exactHint = scope.isExact && !flags.bool("exact") ? ", with --exact," : "";
  const text = `${erasureErrors(erasure!).join("; ")}; run this command again${exactHint} once that is resolved`;
  throw new CtlError(ExitCode.error, text);
};

async function resolveScope({ args, flags, io, session }: CommandContext): Promise<PurgeScope> {
  const [name] = args;
  const [isExact, isPrefix] = [flags.bool("exact"), flags.bool("prefix")];
  if (name === undefined || args.length > 1) {
    throw badArguments("history purge takes one key or prefix");
  }
  if (isExact && isPrefix) throw badArguments("--exact and --prefix are mutually exclusive");
  // An empty name is usually an unset variable, and a purge cannot be undone.
  if (!isPrefix && name === "") {
    throw badArguments("the name is empty; to purge all keys, pass --prefix ''");
  }
  if (isExact) return knownKeyScope(name, await session());
  return isPrefix ? prefixScope(name) : inferScope(name, await session(), io);
}

function confirmationPrompt({ text, isExact }: PurgeScope, mustErase: boolean): string {
  const compaction = mustErase ? " It may also compact the store, which affects all keys." : "";
  const currentValueNote = `${isExact ? "Its current value is" : "Their current values are"} kept.`;
  return `This permanently removes the history of ${text}. ${currentValueNote}${compaction} Continue?`;
}

const getRevision = ({ header }: PurgeResponse): number => header?.revision ?? 0;

function purgeReport(outcome: Outcome): Listing {
  const { scope, response, erasure } = outcome;
  const { removed, hidden, compactRevision, uncompacted } = response;
  return {
    kind: "listing",
    lines: () => [
      `${pluralize(removed + hidden, "old version")} removed`,
      `scope: ${scope.text}`,
      ...erasureLines(outcome),
      RESIDUAL_DATA_NOTE,
    ],
    json: () => ({
      removed,
      compactRevision,
      exact: scope.isExact,
      versions: removed + hidden,
      revision: getRevision(response),
      uncompacted,
      erased: erasure !== undefined && isComplete(erasure),
      members: erasure?.members ?? [],
    }),
  };
}

function erasureLines({ response, erasure, mustErase }: Outcome): string[] {
  const revision = getRevision(response);
  const compaction = `  kvorumctl compaction ${revision}`;
  if (erasure === undefined) {
    return [
      `${pluralize(response.uncompacted, "old value")} can still be read through etcd's API (get --rev, watch) until a compaction:`,
      compaction,
      "the members' files hold them even then; --erase compacts, and removes them from the files",
    ];
  }
  const erased = erasure.members.filter(({ error }) => error === "").length;
  const lines =
    response.uncompacted > 0 && erasure.members.length > 0
      ? [`compacted the store to revision ${revision}`]
      : [];
  if (isComplete(erasure)) {
    const members = erased === 1 ? "the only member" : `all ${erased} members`;
    return [...lines, `the old values are gone from the files of ${members}`];
  }
  if (erased > 0) {
    lines.push(`the old values are gone from the files of ${pluralize(erased, "member")}`);
  }
  // A 0.2.0 member does not report whether the store still contains purged values.
  if (erasure.isUnsupported === true && revision > response.compactRevision) {
    lines.push(
      "those that no compaction has dropped yet can still be read until the next one:",
      compaction,
    );
  }
  if (mustErase) return lines;
  return [
    ...lines,
    ...erasureErrors(erasure),
    "run this command again with --erase when that is resolved",
  ];
}
