import assert from "node:assert/strict";
import { test } from "node:test";
import type { SnapshotDescription } from "@kvorum/server/offline";
import type { Session } from "../../session/session.ts";
import { compareOrigin } from "./compare-origin.ts";

async function compare(fileOrigin: string | undefined, clusterOrigin: string | undefined) {
  const header = { clusterId: 0xcn };
  const status = async (_: string, { onAbout }: { onAbout: (about: object) => void }) => {
    onAbout({ originId: clusterOrigin });
    return { header };
  };
  const session = {
    endpoints: ["a"],
    call: (request: (options: object) => unknown) => request({}),
    client: {
      maintenance: { status },
      cluster: { memberList: async () => ({ header, members: [] }) },
    },
  } as unknown as Session;
  const provenance = { clusterId: "c", originId: fileOrigin, isConfirmed: true };
  const description = { provenance, members: [] } as unknown as SnapshotDescription;
  const { isOtherCluster, isOwn } = await compareOrigin(session, "a.db", description);
  return [isOtherCluster, isOwn];
}

test("an unknown origin proves neither another cluster nor the same one", async () => {
  assert.deepEqual(await compare("1", "1"), [false, true]);
  assert.deepEqual(await compare("1", "2"), [true, false]);
  assert.deepEqual(await compare(undefined, "1"), [false, false]);
  assert.deepEqual(await compare("1", undefined), [false, false]);
});
