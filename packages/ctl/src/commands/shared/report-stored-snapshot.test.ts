import assert from "node:assert/strict";
import { test } from "node:test";
import { reportStoredSnapshot } from "./report-stored-snapshot.ts";

/** Each reply answers one report. Resolves to the endpoints that were asked, and to stderr. */
async function report(replies: (boolean | Error)[], overrides = {}) {
  const result = { asked: [] as string[], stderr: "" };
  const recordBackup = async (_clusterId: bigint, endpoint = "any") => {
    result.asked.push(endpoint);
    const reply = replies.shift();
    if (reply instanceof Error) throw reply;
    return reply;
  };
  const args = [
    { call: (work: () => unknown) => work(), client: { maintenance: { recordBackup } } },
    { env: {}, err: (text: string) => (result.stderr += text) },
    {
      endpoint: "m1",
      provenance: { clusterId: "a", isConfirmed: true, release: "Kvorum 0.10.0", ...overrides },
    },
  ];
  await reportStoredSnapshot(...(args as unknown as Parameters<typeof reportStoredSnapshot>));
  return result;
}

test("a report passes members that ignore it or are down, and only warns if all fail", async () => {
  const down = new Error("connection refused");
  assert.deepEqual(await report([false, down, down, true, down]), {
    asked: ["m1", "m1", "any", "any", "any"],
    stderr: "",
  });
  assert.match(
    (await report([down, down, down, down])).stderr,
    /is saved, but .*connection refused/,
  );
});

test("unconfirmed and partial files, and files of etcd, are not reported", async () => {
  const releases = [{ release: "etcd 3.7.1" }];
  for (const overrides of [{ isConfirmed: false }, { isPartial: true }, ...releases]) {
    assert.deepEqual(await report([], overrides), { asked: [], stderr: "" });
  }
});
