import { test } from "node:test";
import { findRelease, Unavailable } from "../migration/past/releases.ts";
import { releasedBuild } from "../upgrade/released-build.ts";
import { RELEASES } from "../upgrade/releases.ts";
import { checkProxiedSnapshots } from "./proxied-snapshots.ts";

test("a snapshot through a balancing proxy is current", (t) =>
  checkProxiedSnapshots(t, { kind: "kvorum" }, true));

for (const minor of [4, 5, 6, 7]) {
  test(`a snapshot of etcd 3.${minor} through a balancing proxy is current`, async (t) => {
    try {
      await checkProxiedSnapshots(
        t,
        { kind: "etcd", command: [(await findRelease(minor)).server] },
        true,
      );
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      t.skip(error.message);
    }
  });
}

// Members write a provenance record from 0.6.0 on.
for (const release of RELEASES.filter(({ version }) =>
  ["0.1.0", "0.4.0", "0.6.0"].includes(version),
)) {
  test(`a snapshot of Kvorum ${release.version} through a balancing proxy is current`, async (t) => {
    const build = await releasedBuild(release);
    if (build.skip !== false) return t.skip(build.skip);
    await checkProxiedSnapshots(t, { kind: "kvorum", command: build.command }, true);
  });
}
