/** Helpers for tests that drive one member directly and play the role of all other members. */
import { createMessage, type Entry, type Message, type MessageType } from "../messages.ts";
import { handleReady, type TestNode } from "./test-cluster.ts";

/** A message to member 1 from `from`, in `term`, with `fields` set. */
export function messageFrom(
  from: number,
  type: MessageType,
  term: number,
  fields: Partial<Message> = {},
): Message {
  const message = createMessage(type, 1n);
  message.from = BigInt(from);
  message.term = term;
  return Object.assign(message, fields);
}

/** Steps a message, processes the resulting Readies, and returns the messages sent. */
export function exchange(member: TestNode, message: Message): Message[] {
  member.raw.step(message);
  return drain(member);
}

export function drain(member: TestNode): Message[] {
  const sent: Message[] = [];
  while (member.raw.hasReady()) {
    sent.push(...handleReady(member));
  }
  return sent;
}

/** Returns consecutive entries with the given terms, starting at index `first`. */
export function createEntries(first: number, terms: readonly number[]): Entry[] {
  return terms.map((term, i) => ({
    term,
    index: first + i,
    type: "EntryNormal",
    data: Buffer.from(`${term}/${first + i}`),
  }));
}

/** Returns the terms of a member's whole log, including the unstable tail. */
export function logTerms({ raw }: TestNode): number[] {
  const { log } = raw.raft;
  return log.entries(log.firstIndex(), Number.POSITIVE_INFINITY).map(({ term }) => term);
}
