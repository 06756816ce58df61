/** `member remove`: removes a member, after it has passed on the CA key if it is the only signer. */
import { setTimeout as pause } from "node:timers/promises";
import {
  EtcdError,
  EtcdErrors,
  type MemberDetails,
  type MemberListResponse,
  type MemberRemoveResponse,
} from "@kvorum/proto";
import { parseUint64 } from "@kvorum/proto/go";
import type { Command } from "../../command.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import type { Observation } from "../../diagnosis/observations.ts";
import { Prober } from "../../diagnosis/prober.ts";
import type { Io } from "../../io/io.ts";
import { hexId } from "../../printers/table-data.ts";
import type { Report } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { badArguments } from "../shared/arguments.ts";
import {
  applyChange,
  changeMember,
  findByName,
  INVALID_ID_MESSAGE,
  isName,
  outcomeFor,
  parseMemberArgument,
} from "./change-member.ts";
import { formatRejoinWarning } from "./rejoin-warning.ts";
import {
  adviseRotation,
  asHolder,
  handOverKey,
  type RotationAdvice,
} from "./replacement/ca-key.ts";
import { ClusterView } from "./replacement/cluster-view.ts";

/** A cluster rejects removals until its members have been connected for five seconds, as just after `member wait`. */
const SETTLE_MS = 8000;
const POLL_MS = 500;

export const memberRemove: Command = async (context) => {
  const { args, flags, io } = context;
  const argument = parseMemberArgument(args);
  const ifExists = flags.bool("if-exists");
  if (ifExists && argument === "") throw badArguments("the member's name or ID is empty");
  const session = await context.session();
  const { client, call } = session;
  // The list is linearizable, whereas a lagging member may reject the removal of a new member as not found.
  const list = (): Promise<MemberListResponse> =>
    call((options) => client.cluster.memberList(options));
  const before = ifExists ? await list() : undefined;
  if (before !== undefined && isAbsent(before, argument)) {
    return reportAbsent(session, io, before, argument);
  }
  const isForced = flags.bool("force");
  const isExtension = ifExists || isForced || isName(argument);
  let rotateCa: RotationAdvice | undefined;
  let rejoins = false;
  try {
    const { id, response } = await changeMember(session, argument, {
      invalidIdMessage: INVALID_ID_MESSAGE,
      apply: async (ID) => {
        ({ rotateCa, rejoins } = await prepareRemoval(session, io, ID, isForced));
        return remove(session, ID, isExtension ? SETTLE_MS : 0);
      },
    });
    if (rotateCa !== undefined) io.err(`Warning: ${rotateCa.message}\n`);
    if (rejoins) io.err(`${formatRejoinWarning(argument)}\n`);
    const outcome = outcomeFor(session, isExtension || rotateCa !== undefined);
    return { kind: "memberRemove", id, response, outcome: outcome && { ...outcome, rotateCa } };
  } catch (error) {
    const isNotFound = error instanceof EtcdError && error.is(EtcdErrors.memberNotFound);
    const after = ifExists && isNotFound ? await list() : undefined;
    if (after === undefined || !isAbsent(after, argument)) throw error;
    return reportAbsent(session, io, after, argument);
  }
};

/** Retries for `settleMs` while the cluster calls itself unhealthy. */
async function remove(
  session: Session,
  id: bigint,
  settleMs: number,
): Promise<MemberRemoveResponse> {
  for (const deadlineMs = performance.now() + settleMs; ; await pause(POLL_MS)) {
    try {
      return await applyChange(
        session,
        (options) => session.client.cluster.memberRemove(id, options),
        (members) => members.every(({ ID }) => ID !== id),
      );
    } catch (error) {
      const isUnhealthy = error instanceof EtcdError && error.is(EtcdErrors.unhealthy);
      if (!isUnhealthy || performance.now() >= deadlineMs) throw error;
    }
  }
}

/** A member whose name looks like an ID is not absent: the removal then fails, and says how to select it. */
function isAbsent({ members }: MemberListResponse, argument: string): boolean {
  const id = isName(argument) ? undefined : parseUint64(argument, 16).value;
  return !members.some(({ ID }) => ID === id) && findByName(members, argument) === undefined;
}

function reportAbsent(
  session: Session,
  io: Io,
  { header, members }: MemberListResponse,
  argument: string,
): Report {
  const unstarted = members.filter(({ name }) => name === "" && isName(argument));
  for (const { ID, peerURLs } of unstarted) {
    const label = `${hexId(ID)} at ${sanitize(peerURLs.join(","))}`;
    io.err(`Warning: member ${label} has no name until it starts; to remove it, use its ID\n`);
  }
  if (session.printer.format !== "simple") {
    const outcome = { changed: false };
    return { kind: "memberRemove", id: 0n, response: { header, members }, outcome };
  }
  const line = `Member ${sanitize(argument)} is not in cluster ${hexId(header?.clusterId ?? 0n)}: nothing was changed`;
  return { kind: "listing", lines: () => [line], json: () => ({ changed: false }) };
}

/** Has the member pass on the CA key if necessary. Returns the advice to print once it has been removed. */
export async function prepareRemoval(
  session: Session,
  io: Io,
  id: bigint,
  isForced: boolean,
): Promise<{ readonly rotateCa?: RotationAdvice | undefined; readonly rejoins: boolean }> {
  const details = await readDetails(session);
  const rejoins = "value" in details && details.value?.autoJoin === true;
  // Only Kvorum with TLS has signers. Other clusters are spared the probes, which take seconds if a member is down. One
  // that does not respond may come back in time for the removal, which must not skip the handover.
  if ("value" in details && !details.value?.certificates.length) return { rejoins };
  await session.checkWritable();
  const members = await new ClusterView(session).read();
  const leaving = members.find((member) => member.id === id);
  if (leaving === undefined) return { rejoins };
  const handOver = await handOverKey(session, members, { leaving, isForced });
  if (handOver !== undefined) io.err(`${handOver}\n`);
  const holder = asHolder(members, leaving);
  return {
    rotateCa: holder && adviseRotation(members, holder),
    rejoins: leaving.response?.details?.autoJoin ?? rejoins,
  };
}

/** Returns the details of the first endpoint that responds. etcd has none. */
async function readDetails(session: Session): Promise<Observation<MemberDetails | undefined>> {
  const prober = new Prober(session);
  const done = new AbortController();
  const reads = session.endpoints.map(async (endpoint) => {
    let value: MemberDetails | undefined;
    const onAbout = (about: MemberDetails): void => void (value = about);
    const status = await prober.probe(
      endpoint,
      (client, options) => client.maintenance.status(endpoint, { ...options, onAbout }),
      done.signal,
    );
    if ("missing" in status) throw new Error(status.missing);
    return { value };
  });
  return Promise.any(reads)
    .catch(() => ({ missing: "no endpoint responds" }))
    .finally(() => done.abort());
}
