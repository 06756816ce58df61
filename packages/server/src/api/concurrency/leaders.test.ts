import assert from "node:assert/strict";
import { test } from "node:test";
import { openLocalMember } from "../testing/local-member.ts";
import { findLeader, type ObservedLeader, observeLeader } from "./leaders.ts";

const name = Buffer.from("e");

const formatLeader = ({ kv }: ObservedLeader): string =>
  `${Buffer.from(kv.key).toString()}=${Buffer.from(kv.value).toString()}`;

async function take(
  leaders: AsyncGenerator<ObservedLeader, void, void>,
  count: number,
): Promise<string[]> {
  const taken: string[] = [];
  while (taken.length < count) {
    const { done, value } = await leaders.next();
    assert.ok(done !== true, `ended after ${taken.join()}`);
    taken.push(formatLeader(value));
  }
  return taken;
}

test("every leader and value is observed in order, even by a slow reader", async () => {
  const { member, watch } = await openLocalMember();
  const { signal } = new AbortController();
  const leaders = observeLeader(member, name, signal);
  const first = leaders.next();
  await watch.settle();
  watch.t.put("e/1", "a");
  assert.equal(formatLeader((await first).value!), "e/1=a");
  watch.t.put("e/2", "b");
  watch.t.put("e/1", "c");
  watch.t.put("e/3", "d");
  watch.t.delete("e/1");
  watch.t.delete("e/2");
  watch.t.put("e/3", "f");
  watch.t.delete("e/3");
  watch.t.put("e/1", "g");
  assert.deepEqual(await take(leaders, 5), ["e/1=c", "e/2=b", "e/3=d", "e/3=f", "e/1=g"]);
  await leaders.return();
  assert.equal(watch.watchable.counts.streams, 0);
});

test("observing skips compacted leaders and resumes at the current one", async () => {
  const { member, watch } = await openLocalMember();
  const leaders = observeLeader(member, name, new AbortController().signal);
  watch.t.put("e/1", "a");
  assert.deepEqual(await take(leaders, 1), ["e/1=a"]);
  watch.t.delete("e/1");
  watch.t.put("e/2", "b");
  watch.t.delete("e/2");
  watch.t.put("e/3", "c");
  await watch.t.store.compact(watch.t.store.currentRevision);
  assert.deepEqual(await take(leaders, 1), ["e/3=c"]);
  await leaders.return();
});

test("observing stops when the call is canceled", async () => {
  const { member, watch } = await openLocalMember();
  const controller = new AbortController();
  const leaders = observeLeader(member, name, controller.signal);
  const next = leaders.next();
  await watch.settle();
  assert.equal(watch.watchable.counts.streams, 1);
  controller.abort();
  assert.equal((await next).done, true);
  assert.equal(watch.watchable.counts.streams, 0);
});

test("an election without candidates has no leader", async () => {
  const { member, watch } = await openLocalMember();
  assert.equal(await findLeader(member, name), undefined);
  watch.t.put("e/1", "a");
  assert.equal(formatLeader((await findLeader(member, name))!), "e/1=a");
});
