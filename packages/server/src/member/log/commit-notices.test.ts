import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../env/testing/manual-clock.ts";
import { createMessage, type Message } from "../../raft/messages.ts";
import { CommitNotices, permitDelay } from "./commit-notices.ts";

const [IDLE, BUSY] = [2n, 3n];
const ENTRY = { term: 1, index: 1, type: "EntryNormal", data: new Uint8Array(1) } as const;

const notice = (to: bigint, commit = 1): Message => ({ ...createMessage("MsgApp", to), commit });
const from = (type: Message["type"], id: bigint): Message => ({ ...createMessage(type), from: id });

/** Returns a leader that has delayed one notice. */
function setUp() {
  const clock = new ManualClock();
  const sent: Message[] = [];
  const notices = new CommitNotices(clock, (messages) => sent.push(...messages));
  const ack = from("MsgAppResp", IDLE);
  permitDelay([ack]);
  for (const message of [ack, from("MsgAppResp", BUSY)]) notices.onMessage(message);
  assert.deepEqual(notices.delay([notice(IDLE), notice(BUSY)]), [notice(BUSY)]);
  return { clock, sent, notices };
}

test("a delayed commit notice is sent after a bounded time, with the latest index", () => {
  const { clock, sent, notices } = setUp();
  clock.advance(9);
  assert.deepEqual([...notices.delay([notice(IDLE, 2)]), ...sent], []);
  clock.advance(1);
  assert.deepEqual(sent, [notice(IDLE, 2)]);
});

test("the next append replaces a delayed commit notice, and any other message follows it", () => {
  const append = { ...notice(IDLE), entries: [ENTRY] };
  const transfer = createMessage("MsgTimeoutNow", IDLE);
  for (const expected of [[append], [notice(IDLE), transfer]]) {
    const { clock, sent, notices } = setUp();
    assert.deepEqual(notices.delay(expected.slice(-1)), expected);
    clock.advance(1000);
    assert.deepEqual(sent, []);
  }
});

test("a follower gets its commit notices at once when one of its clients waits", () => {
  for (const type of ["MsgProp", "MsgReadIndex", "MsgAppResp"] as const) {
    const { sent, notices } = setUp();
    notices.onMessage(from("MsgHeartbeatResp", IDLE));
    assert.deepEqual(sent, []);
    notices.onMessage(from(type, IDLE));
    assert.deepEqual(sent, type === "MsgAppResp" ? [notice(IDLE)] : [], type);
    assert.deepEqual(notices.delay([notice(IDLE, 2)]), [notice(IDLE, 2)]);
  }
});

test("a forwarded read gets the commit notice with its response, and a dropped proposal in time", () => {
  const read = setUp();
  read.notices.onMessage(from("MsgReadIndex", IDLE));
  const response = createMessage("MsgReadIndexResp", IDLE);
  assert.deepEqual(read.notices.delay([response]), [notice(IDLE), response]);

  const proposal = setUp();
  proposal.notices.onMessage(from("MsgProp", IDLE));
  proposal.clock.advance(10);
  assert.deepEqual(proposal.sent, [notice(IDLE)]);
});

test("one follower's client does not end the delay for another follower", () => {
  const { sent, notices } = setUp();
  const ack = from("MsgAppResp", BUSY);
  permitDelay([ack]);
  notices.onMessage(ack);
  assert.deepEqual(notices.delay([notice(BUSY)]), []);
  notices.onMessage(from("MsgAppResp", BUSY));
  assert.deepEqual(sent, [notice(BUSY)]);
});

test("a rejection does not permit a delay, because an empty append probes the log", () => {
  const { notices } = setUp();
  const rejection = { ...from("MsgAppResp", IDLE), reject: true };
  permitDelay([rejection]);
  notices.onMessage(rejection);
  assert.deepEqual(notices.delay([notice(IDLE)]), [notice(IDLE)]);
});

test("the commit of a membership change is never delayed", () => {
  const { clock, sent, notices } = setUp();
  assert.deepEqual(notices.delay([notice(IDLE, 2)], true), [notice(IDLE, 2)]);
  clock.advance(1000);
  assert.deepEqual(sent, []);
});
