import { createMessage, hex, type Message, type NodeId, NONE } from "../messages.ts";
import { jointIds } from "../quorum/quorum.ts";
import type { Raft } from "../raft.ts";

/**
 * `PreElection` checks whether an election could be won. `Election` is a normal election. `Transfer` is an
 * election requested by the leader, which overrides the lease that voters grant to a live leader.
 */
export type CampaignType = "PreElection" | "Election" | "Transfer";

/** Marks the vote requests of a campaign caused by a leader transfer. */
const CAMPAIGN_TRANSFER: Uint8Array = new TextEncoder().encode("CampaignTransfer");

/** Starts a campaign, unless this member is already the leader or may not campaign. */
export function hup(raft: Raft, type: CampaignType): void {
  const { logger } = raft.config;
  if (raft.state !== "StateLeader") commitSupersededChanges(raft);
  if (raft.state === "StateLeader") {
    logger.debug(`${hex(raft.id)} ignoring MsgHup because already leader`);
  } else if (!raft.promotable()) {
    logger.warn(`${hex(raft.id)} is unpromotable and can not campaign`);
  } else if (hasUnappliedConfChanges(raft)) {
    logger.warn(
      `${hex(raft.id)} cannot campaign at term ${raft.term} since there are still pending ` +
        "configuration changes to apply",
    );
  } else {
    logger.info(`${hex(raft.id)} is starting a new election at term ${raft.term}`);
    campaign(raft, type);
  }
}

/**
 * A leader proposes a change only after it has applied the previous one, so all changes in a log but the last are
 * committed. A torn write can keep the entries and lose the commit index that says so. This member would then campaign in
 * a configuration that is two changes old, whose quorums need not intersect the current ones.
 */
function commitSupersededChanges({ log, config }: Raft): void {
  let lastChange = 0;
  for (let lo = log.committed + 1; lo <= log.lastIndex();) {
    const page = log.slice(lo, log.lastIndex() + 1, config.maxCommittedSizePerReady);
    for (const { type, index } of page) {
      if (type === "EntryNormal") continue;
      log.commitTo(lastChange);
      lastChange = index;
    }
    lo += page.length;
  }
}

/**
 * A change takes effect when it is applied. With a committed but unapplied change, this member would count
 * votes under a possibly obsolete configuration.
 */
export function hasUnappliedConfChanges(raft: Raft): boolean {
  const { log } = raft;
  let lo = log.applied + 1;
  while (lo <= log.committed) {
    const page = log.slice(lo, log.committed + 1, raft.config.maxCommittedSizePerReady);
    if (page.some((entry) => entry.type !== "EntryNormal")) return true;
    lo += page.length;
  }
  return false;
}

/**
 * Requests a vote from every voter, including this member. Like any other, its own vote counts only once it is durable.
 */
export function campaign(raft: Raft, type: CampaignType): void {
  const preElection = type === "PreElection";
  if (preElection) {
    raft.becomePreCandidate();
  } else {
    raft.becomeCandidate();
  }
  const term = preElection ? raft.term + 1 : raft.term;
  for (const id of jointIds(raft.tracker.config.voters)) {
    if (id === raft.id) {
      const vote = createMessage(preElection ? "MsgPreVoteResp" : "MsgVoteResp", id);
      vote.term = term;
      raft.send(vote);
    } else {
      requestVote(raft, id, term, type);
    }
  }
}

export function requestVote(raft: Raft, id: NodeId, term: number, type: CampaignType): void {
  const request = createMessage(type === "PreElection" ? "MsgPreVote" : "MsgVote", id);
  request.term = term;
  request.index = raft.log.lastIndex();
  request.logTerm = raft.log.lastTerm();
  if (type === "Transfer") request.context = CAMPAIGN_TRANSFER;
  raft.config.logger.info(
    `${hex(raft.id)} [logterm: ${request.logTerm}, index: ${request.index}] ` +
      `sent ${request.type} request to ${hex(id)} at term ${raft.term}`,
  );
  raft.send(request);
}

/**
 * True while this member must not vote, because it received a message from its leader within the election timeout and
 * has no evidence that the leader has failed since.
 */
export function inLease(raft: Raft): boolean {
  return (
    raft.config.checkQuorum &&
    raft.lead !== NONE &&
    raft.leaderHealth === "Trusted" &&
    raft.electionElapsed < raft.config.electionTick
  );
}

export function isTransferCampaign(context: Uint8Array): boolean {
  return (
    context.length === CAMPAIGN_TRANSFER.length &&
    context.every((byte, i) => byte === CAMPAIGN_TRANSFER[i])
  );
}

/**
 * Handles a vote request for this term, or a pre-vote request for this or a later term. A vote is granted at
 * most once per term, and only to a log that is at least as up to date as the local one (paper §5.2, §5.4.1).
 *
 * A learner votes too. It may have been promoted without knowing it, and its vote may be needed to elect the
 * leader that will inform it.
 */
export function handleVoteRequest(raft: Raft, message: Message): void {
  const granted = canVoteFor(raft, message) && raft.log.isUpToDate(message.index, message.logTerm);
  raft.config.logger.info(
    `${hex(raft.id)} [logterm: ${raft.log.lastTerm()}, index: ${raft.log.lastIndex()}, ` +
      `vote: ${hex(raft.vote)}] ${granted ? "cast" : "rejected"} ${message.type} for ` +
      `${hex(message.from)} [logterm: ${message.logTerm}, index: ${message.index}] ` +
      `at term ${raft.term}`,
  );
  const response = createMessage(
    message.type === "MsgVote" ? "MsgVoteResp" : "MsgPreVoteResp",
    message.from,
  );
  // A granted pre-vote carries the candidate's future term. With the local term, the response would be ignored.
  response.term = granted ? message.term : raft.term;
  response.reject = !granted;
  raft.send(response);
  if (granted && message.type === "MsgVote") {
    raft.electionElapsed = 0;
    raft.vote = message.from;
  }
}

function canVoteFor(raft: Raft, message: Message): boolean {
  return (
    raft.vote === message.from ||
    (raft.vote === NONE && raft.lead === NONE) ||
    (message.type === "MsgPreVote" && message.term > raft.term)
  );
}
