/** kvorumctl and a member resolve names in a private network namespace, whose name server never responds. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { shellQuote } from "@kvorum/proto/text";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, runInNetns } from "../harness/netns.ts";
import { launcher } from "../harness/server-kind.ts";

const skip = await netnsSkipReason();
const node = shellQuote(process.execPath);
const [kvorum, kvorumctl] = (["kvorum", "kvorumctl"] as const).map((name) =>
  launcher(name).map(shellQuote).join(" "),
);

/** A lookup of a name that is not in `hosts` outlasts the script's time limit. */
async function run(hosts: readonly string[], script: string): Promise<string[]> {
  const setUp = `
    printf '%s\\n' '127.0.0.1 localhost' ${hosts.map(shellQuote).join(" ")} >hosts
    printf 'nameserver 127.0.0.1\\noptions timeout:30 attempts:5\\n' >resolv.conf
    echo 'hosts: files dns' >nsswitch.conf
    for file in hosts resolv.conf nsswitch.conf; do mount --bind $file /etc/$file; done
    ${node} -e 'dgram.createSocket("udp4").bind(53, "127.0.0.1")' &
  `;
  const options = { cwd: makeTempDir("names"), timeoutMs: 90_000 };
  const { code, stdout, stderr } = await runInNetns(setUp + script, options);
  assert.equal(code, 0, stderr);
  return stdout.trim().split("\n");
}

test("names without a response hold up neither a command nor its exit", { skip }, async () => {
  const ctl = `${kvorumctl} --endpoints=lost1.test:2379,lost2.test:2379,good.test:2379`;
  const lines = await run(
    ["127.0.0.1 good.test"],
    `${kvorum} --data-dir data 2>log &
    head -c 500000 /dev/zero | tr '\\0' x >value
    until ${kvorumctl} put k <value; do sleep 1; done
    ${ctl} get k --print-value-only | wc -c
    ${ctl} lock name -- sh -c 'echo "pool=$UV_THREADPOOL_SIZE"; exit 7' || echo "status $?"`,
  );
  assert.deepEqual(lines, ["OK", "500001", "pool=", "status 7"]);
});
