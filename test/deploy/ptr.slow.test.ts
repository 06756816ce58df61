import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, runInNetns } from "../harness/netns.ts";

test("a peer certificate is checked against every PTR name of the address", {
  skip: await netnsSkipReason(),
}, async () => {
  const accepted = ["*.clients.test", "*.peers.test", "*.metrics.test", "m1.peers.test"];
  const rejected = ["*.other.test", "*.eers.test", "m2.peers.test", "*.m1.peers.test"];
  const resolvConf = join(makeTempDir("dns"), "resolv.conf");
  const script = `
    set -f
    echo "nameserver 127.0.0.1" >"${resolvConf}"
    mount --bind "${resolvConf}" /etc/resolv.conf
    "${process.execPath}" --conditions=source ptr-probe/main.ts ${[...accepted, ...rejected].join(" ")}
  `;
  const { code, stdout, stderr } = await runInNetns(script, { cwd: import.meta.dirname });
  assert.equal(code, 0, stderr);
  assert.deepEqual(stdout.trim().split("\n"), accepted);
});
