/** `member add`: registers a member under its name, and prints the settings to start it with. */
import {
  areSameUrls,
  EtcdError,
  EtcdErrors,
  type Member,
  type MemberAddResponse,
  Members,
  quorumSize,
  sharesUrl,
} from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { type NamedMember, nameOf, withAddedNames } from "../../diagnosis/added-names.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { confirmOrAbort, isInteractive } from "../../io/confirm.ts";
import type { Io } from "../../io/io.ts";
import { hexId } from "../../printers/table-data.ts";
import { type Report, textListing } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";
import { adviseCertificate } from "./certificate-advice.ts";
import {
  applyChange,
  outcomeFor,
  REPLICAS_UNSUPPORTED_MESSAGE,
  retryUnhealthy,
} from "./change-member.ts";
import { dryRun } from "./dry-run.ts";
import {
  countAfterChange,
  countRunning,
  formatToleranceWarning,
  printsWarnings,
} from "./fault-tolerance.ts";
import { type Addition, findAdded, roleOf } from "./find-added.ts";
import { checkPeerUrls, NO_PEER_URLS_MESSAGE } from "./peer-urls.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { countVoters, type VoterCounts } from "./replacement/plan.ts";
import { explainingRefusal } from "./explain-refusal.ts";

interface Result {
  readonly response: MemberAddResponse;
  readonly changed: boolean;
}

export const memberAdd: Command = explainingRefusal("add", async (context) => {
  const { flags, io } = context;
  const wanted = parseAddition(context);
  const session = await context.session();
  checkPeerUrls(wanted.peerURLs);
  if (printsWarnings(context)) await adviseCertificate(session, io, wanted);
  const ifNotExists = flags.bool("if-not-exists");
  const existing = ifNotExists ? await readExisting(session, wanted) : undefined;
  if (existing !== undefined) {
    return flags.bool("dry-run")
      ? previewExisting(wanted, existing)
      : report(context, wanted, existing);
  }
  if (flags.bool("dry-run")) return preview(session, io, wanted);
  if (!wanted.isLearner && !flags.bool("force")) await confirmVoter(io, session, wanted.name);
  return report(context, wanted, await (ifNotExists ? addOrFind : add)(session, wanted));
});

function previewExisting({ name }: Addition, { response }: Result): Report {
  const id = (response.member?.ID ?? 0n).toString(16);
  return textListing([`Would add nothing: ${name} is already member ${id}.`], {
    member: { id, name },
    dryRun: true,
    changed: false,
  });
}

function parseAddition({ args, flags }: CommandContext): Addition {
  const [name] = args;
  if (name === undefined || (name === "" && flags.bool("if-not-exists"))) {
    throw badArguments(
      "member name not provided",
      "give the new member's name and its --peer-urls",
    );
  }
  if (args.length > 1) {
    const urls = args.filter((argument) => argument.toLowerCase().startsWith("http"));
    const hints = urls.map((url) => `, did you mean --peer-urls=${url}`).join("");
    throw badArguments(`too many arguments${hints}`);
  }
  const peerUrls = flags.string("peer-urls");
  if (peerUrls === "") {
    const invite = kvorumctl("member invite", [], { name });
    throw badArguments(
      NO_PEER_URLS_MESSAGE,
      `add --peer-urls with the new member's URL, such as http://HOST:2380, or invite it: ${invite}`,
    );
  }
  const isReadReplica = flags.bool("read-replica");
  if (isReadReplica && flags.bool("learner")) {
    throw badArguments(
      "--learner and --read-replica are mutually exclusive: a read replica is not meant to be promoted",
    );
  }
  const isLearner = isReadReplica || flags.bool("learner");
  return { name, peerURLs: peerUrls.split(",").map((url) => url.trim()), isLearner, isReadReplica };
}

async function readExisting(session: Session, wanted: Addition): Promise<Result | undefined> {
  const read = (consistency: { linearizable: boolean }) =>
    session.call((options) => session.client.cluster.memberList({ ...options, ...consistency }));
  const local = await read({ linearizable: false });
  // A cluster has no quorum until its second voter starts, and that voter needs these settings to start.
  const { running, quorum } = countRunning(local.members);
  const list = running < quorum ? local : await read({ linearizable: true });
  const member = findAdded(await withAddedNames(list.members, session), wanted);
  return member && { response: { ...list, member }, changed: false };
}

async function add(session: Session, wanted: Addition): Promise<Result> {
  const { cluster } = session.client;
  const { name, peerURLs, isLearner, isReadReplica } = wanted;
  // A member that has a name was there before, and the cluster has then rejected the request.
  const isAdded = (member: Member): boolean =>
    member.name === "" &&
    roleOf(member) === roleOf(wanted) &&
    areSameUrls(member.peerURLs, peerURLs);
  const adding = applyChange(
    session,
    (options) =>
      isReadReplica
        ? cluster.memberAddReplica(peerURLs, { ...options, name })
        : cluster.memberAdd({ name, peerURLs, isLearner }, options),
    (members) => members.some(isAdded),
  );
  const added = await (isReadReplica
    ? withUnsupportedMessage(adding, REPLICAS_UNSUPPORTED_MESSAGE)
    : adding);
  const response = "member" in added ? added : { ...added, member: added.members.find(isAdded) };
  return { response, changed: true };
}

/** The request of a concurrent or killed run can be applied after this run has read the members. */
async function addOrFind(session: Session, wanted: Addition): Promise<Result> {
  try {
    return await retryUnhealthy(() => add(session, wanted));
  } catch (error) {
    const existing = await readExisting(session, wanted).catch(() => undefined);
    if (existing === undefined) throw error;
    return existing;
  }
}

async function report(
  context: CommandContext,
  { name, isLearner, isReadReplica }: Addition,
  { response, changed }: Result,
): Promise<Report> {
  const { flags, io } = context;
  const session = await context.session();
  const id = response.member?.ID ?? 0n;
  const [members, after] = await Promise.all([
    withAddedNames(response.members, session),
    printsWarnings(context) && !isLearner ? countAfterChange(session, response) : undefined,
  ]);
  if (!changed) io.err(`${sanitize(name)} is already a member: nothing was added\n`);
  const others = members.filter(({ ID }) => ID !== id);
  if (printsWarnings(context)) warnIfNameInUse(io, others, name);
  if (after !== undefined) io.err(formatToleranceWarning(after));
  const ifNotExists = flags.bool("if-not-exists");
  const outcome = outcomeFor(session, ifNotExists || isReadReplica || flags.bool("force"));
  // With all names in it, ETCD_INITIAL_CLUSTER stays the same when another new member starts.
  const listsNames = ifNotExists && session.printer.format === "simple";
  const named = members.map((member) => ({ ...member, name: nameOf(member) }));
  return {
    kind: "memberAdd",
    response: listsNames ? { ...response, members: named } : response,
    name,
    peerUrls: flags.string("peer-urls"),
    outcome: outcome && { changed },
  };
}

function warnIfNameInUse(
  io: Io,
  others: readonly Pick<NamedMember, "ID" | "name" | "addedName">[],
  name: string,
): void {
  const other = others.find((member) => name !== "" && nameOf(member) === name);
  if (other === undefined) return;
  io.err(
    `Warning: the name ${sanitize(name)} is already in use by member ${hexId(other.ID)}; ` +
      "remove that member, or give the new one another name\n",
  );
}

async function preview(session: Session, io: Io, wanted: Addition): Promise<Report> {
  const { name, peerURLs: peerUrls, isLearner, isReadReplica } = wanted;
  const members = await new ClusterView(session).read();
  if (members.some((member) => sharesUrl(member.peerUrls, peerUrls))) {
    throw EtcdError.from(EtcdErrors.peerUrlExists);
  }
  warnIfNameInUse(
    io,
    members.map((member) => ({ ...member, ID: member.id })),
    name,
  );
  const request = { peerUrls, isLearner, isReadReplica };
  return dryRun(session, io, {
    action: sanitize(`add ${name} at ${peerUrls.join(",")} as a ${roleOf(wanted)}`),
    member: { name, ...request },
    after: countRunning([...members, { name: "", isLearner }]),
    check: (client, options) => client.call(Members.checkAdd, request, options),
  });
}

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
  if (!isInteractive(io) || io.assumesYes === true) return;
  const risk = describeQuorumRisk(countVoters(await new ClusterView(session).read()));
  if (risk === undefined) return;
  await session.checkWritable();
  io.err(`Until ${sanitize(name)} starts, ${risk}.\n`);
  io.err(
    "Use --learner to add a non-voting member and member promote to make it a voter, or --yes to skip this prompt.\n",
  );
  await confirmOrAbort(io, "Add it as a voter now?", "no member was added");
}
