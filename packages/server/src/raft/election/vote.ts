import { createMessage, hex, type Message, NONE } from "../messages.ts";
import type { Raft } from "../raft.ts";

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
