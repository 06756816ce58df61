import { areSameUrls, EtcdError, EtcdErrors, type Member, quorumSize } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { checkPeerUrls } from "./peer-urls.ts";
import {
  applyChange,
  changeMember,
  INVALID_ID_MESSAGE,
  isName,
  listMembers,
  outcomeFor,
  parseMemberArgument,
} from "./change-member.ts";
import { badArguments, isSerializable } from "../shared/arguments.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";
import { REPLICAS_UNSUPPORTED_MESSAGE } from "./replicas-unsupported.ts";
import { CtlError, Explanation } from "../../ctl-error.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { valueOf } from "../../diagnosis/observations.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Io } from "../../io/io.ts";
import { isInteractive, promptYesNo } from "../../io/confirm.ts";
import type { Session } from "../../session/session.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { countVoters, type VoterCounts } from "./replacement/plan.ts";

const UNHEALTHY_MESSAGE =
  "unhealthy cluster: a voter is down or has just connected, so another would risk the quorum; see kvorumctl status, or use --learner";
const NO_PEER_URLS_MESSAGE = "member peer urls not provided";

export const memberAdd: Command = async ({ args, flags, io, session }) => {
  const [name] = args;
  if (name === undefined) throw badArguments("member name not provided");
  if (args.length > 1) {
    const urls = args.filter((argument) => argument.toLowerCase().startsWith("http"));
    const hints = urls.map((url) => `, did you mean --peer-urls=${url}`).join("");
    throw badArguments(`too many arguments${hints}`);
  }
  const peerUrls = flags.string("peer-urls");
  if (peerUrls === "") throw badArguments(NO_PEER_URLS_MESSAGE);
  const isReadReplica = flags.bool("read-replica");
  if (isReadReplica && flags.bool("learner")) {
    throw badArguments(
      "--learner and --read-replica are mutually exclusive: a read replica is not meant to be promoted",
    );
  }
  const openSession = await session();
  const { cluster } = openSession.client;
  const request = { peerURLs: peerUrls.split(","), isLearner: flags.bool("learner") };
  checkPeerUrls(request.peerURLs);
  const isVoter = !request.isLearner && !isReadReplica;
  if (isVoter && !flags.bool("force")) await confirmVoter(io, openSession, name);
  // A member that has a name was there before, and the cluster has then rejected the request.
  const isAdded = (member: Member): boolean =>
    member.name === "" &&
    member.isLearner !== isVoter &&
    member.isReadReplica === isReadReplica &&
    areSameUrls(member.peerURLs, request.peerURLs);
  const adding = applyChange(
    openSession,
    (options) =>
      isReadReplica
        ? cluster.memberAddReplica(request.peerURLs, options)
        : cluster.memberAdd(request, options),
    (members) => members.some(isAdded),
  ).catch((error: unknown) => {
    if (!isVoter || !(error instanceof EtcdError) || !error.is(EtcdErrors.unhealthy)) throw error;
    throw EtcdError.from(EtcdErrors.unhealthy, { cause: new Explanation(UNHEALTHY_MESSAGE) });
  });
  const added = await (isReadReplica
    ? withUnsupportedMessage(adding, REPLICAS_UNSUPPORTED_MESSAGE)
    : adding);
  const response = "member" in added ? added : { ...added, member: added.members.find(isAdded) };
  return {
    kind: "memberAdd",
    response,
    name,
    peerUrls,
    outcome: outcomeFor(openSession, flags.bool("force") || isReadReplica),
  };
};

export const memberUpdate: Command = async ({ args, flags, session }) => {
  const member = parseMemberArgument(args);
  const peerUrls = flags.string("peer-urls");
  if (peerUrls === "") throw badArguments(NO_PEER_URLS_MESSAGE);
  const openSession = await session();
  const peerURLs = peerUrls.split(",");
  checkPeerUrls(peerURLs);
  const outcome = outcomeFor(openSession, isName(member));
  const before = outcome && valueOf(await listMembers(openSession));
  const { id, response } = await changeMember(openSession, member, {
    invalidIdMessage: INVALID_ID_MESSAGE,
    apply: (ID) =>
      applyChange(
        openSession,
        (options) => openSession.client.cluster.memberUpdate({ ID, peerURLs }, options),
        (members) => members.some((item) => item.ID === ID && areSameUrls(item.peerURLs, peerURLs)),
      ),
  });
  const urlsIn = (members: readonly Member[] | undefined): string | undefined =>
    members
      ?.find(({ ID }) => ID === id)
      ?.peerURLs.toSorted()
      .join();
  const changed = urlsIn(before) !== urlsIn(response.members);
  return { kind: "memberUpdate", id, response, outcome: outcome && { changed } };
};

export const memberPromote: Command = async ({ args, session }) => {
  const member = parseMemberArgument(args);
  const openSession = await session();
  const { id, response } = await changeMember(openSession, member, {
    invalidIdMessage: INVALID_ID_MESSAGE,
    apply: (ID) =>
      applyChange(
        openSession,
        (options) => openSession.client.cluster.memberPromote(ID, options),
        (members) => members.some((item) => item.ID === ID && !item.isLearner),
      ),
  });
  const outcome = outcomeFor(openSession, isName(member));
  return { kind: "memberPromote", id, response, outcome };
};

export const memberList: Command = async ({ flags, session }) => {
  const linearizable = !isSerializable(flags.string("consistency"), "l");
  const { client, call } = await session();
  const response = await call((options) => client.cluster.memberList({ ...options, linearizable }));
  return { kind: "memberList", response };
};

/** Describes the risk of adding a voter that has not started yet. Returns undefined if there is no new risk. */
export function describeQuorumRisk({ voters, quorum, running }: VoterCounts): string | undefined {
  const newVoterCount = voters + 1;
  const newQuorum = quorumSize(newVoterCount);
  const counts = `quorum requires ${newQuorum} of ${newVoterCount} members`;
  if (running < newQuorum) return `the cluster is unavailable: ${counts}`;
  return running === newQuorum && running > quorum
    ? `the cluster cannot tolerate a member failure: ${counts}`
    : undefined;
}

/**
 * Prompts before adding a voter that would cost the cluster its fault tolerance. Scripts are never prompted. Throws if
 * the user declines.
 */
async function confirmVoter(io: Io, session: Session, name: string): Promise<void> {
  if (!isInteractive(io)) return;
  const risk = describeQuorumRisk(countVoters(await new ClusterView(session).read()));
  if (risk === undefined) return;
  await session.checkWritable();
  io.err(`Until ${sanitize(name)} starts, ${risk}.\n`);
  io.err(
    "Use --learner to add a non-voting member and member promote to make it a voter, or --force to skip this prompt.\n",
  );
  if (await promptYesNo(io, "Add it as a voter now?")) return;
  throw new CtlError(ExitCode.interrupted, "no member was added");
}
