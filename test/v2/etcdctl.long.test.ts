/** etcdctl 3.5 with ETCDCTL_API=2 prints the same output for Kvorum as for etcd 3.5. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { minimalEnv, runCommand, startCommand } from "../harness/run-command.ts";
import { serverKind } from "../harness/server-kind.ts";
import { startV2Cluster } from "../harness/v2-cluster.ts";

const tools = await goTools("etcd35", "etcdctl35");

const COMMANDS = `
mk /app/a 1
mk /app/a 1
get /app/a
set /app/a 2
set /app/a 3 --swap-with-value 2
set /app/a 4 --swap-with-value 2
update /app/a 5
update /app/missing 5
get /app/missing
mkdir /app/dir
mkdir /app/dir
setdir /app/other
set /app/dir/b b
set /app/_hidden x
set /app/a/below x
ls
ls /app --sort
ls -p --recursive --sort /app
get /app
rm /app/dir
rmdir /app/dir
rm /app/a --with-value 1
rm /app/a --with-value 5
rm /app --recursive
ls /
mk --in-order /queue first
rm /queue --recursive
cluster-health
user add root:secret
user add ann:pass
role add dev
role grant dev --path /app/* --readwrite
role grant dev --path /app/* --read
role get dev
user grant ann --roles dev
user get ann
user list
auth enable
-u root:secret user list
-u root:wrong user list
user list
-u ann:pass set /app/x 1
-u ann:pass get /app/x
-u ann:pass set /other 1
-u ann:wrong get /app/x
-u ann:pass user list
-u root:secret role revoke dev --path /app/* --write
-u ann:pass set /app/x 2
-u root:secret user remove root
-u root:secret auth disable
auth disable
user remove ann
role remove dev
role remove dev
`;

class Session {
  readonly #cluster: Cluster;
  readonly #program: string;

  constructor(cluster: Cluster, program: string) {
    this.#cluster = cluster;
    this.#program = program;
  }

  async run(command: string): Promise<string> {
    const args = ["--endpoints", this.#cluster.member(0).clientUrl, ...command.split(" ")];
    const { code, stdout, stderr } = await runCommand(this.#program, args, { env: this.#env });
    return this.#normalize(`$ ${command}\n${stdout}${stderr}exit ${code}\n`);
  }

  /** Returns the output of `etcdctl watch --forever` for three changes. */
  async watch(): Promise<string> {
    const url = ["--endpoints", this.#cluster.member(0).clientUrl];
    await this.run("set /watched/a 0");
    const [, index = ""] = /Modified-Index: (\d+)/.exec(
      await this.#raw("-o extended get /watched/a"),
    )!;
    const watch = ["watch", "/watched", "--recursive", "--forever", "--after-index", index];
    const child = startCommand(this.#program, [...url, ...watch], { env: this.#env });
    await this.run("set /watched/a 1");
    await this.run("rm /watched/a");
    await this.run("set /watched/deep/b 2");
    let printed = "";
    for await (const chunk of child.stdout ?? []) {
      printed += String(chunk);
      if (printed.includes("\n2\n")) break;
    }
    child.kill();
    return printed;
  }

  async #raw(command: string): Promise<string> {
    const args = ["--endpoints", this.#cluster.member(0).clientUrl, ...command.split(" ")];
    return (await runCommand(this.#program, args, { env: this.#env })).stdout;
  }

  get #env(): NodeJS.ProcessEnv {
    return minimalEnv({ ETCDCTL_API: "2" });
  }

  #normalize(text: string): string {
    return text
      .replaceAll(this.#cluster.member(0).clientUrl, "<url>")
      .replaceAll(/(?<=member )[0-9a-f]{12,}/g, "<member>")
      .replaceAll(/\[\d+\]$/gm, "[<index>]")
      .replaceAll(/\d{20}/g, "<in order>");
  }
}

test("etcdctl prints the same output as for etcd", { skip: tools.skip }, async (t) => {
  assert.ok(tools.skip === false);
  const [etcd, kvorum] = await Promise.all([
    startV2Cluster(1, "etcd"),
    startV2Cluster(1, serverKind()),
  ]);
  t.after(() => Promise.all([etcd.dispose(), kvorum.dispose()]));
  const etcdSession = new Session(etcd, tools.path.etcdctl35);
  const kvorumSession = new Session(kvorum, tools.path.etcdctl35);
  for (const command of COMMANDS.trim().split("\n")) {
    const [expected, printed] = await Promise.all([
      etcdSession.run(command),
      kvorumSession.run(command),
    ]);
    assert.equal(printed, expected);
  }
  const [expected, printed] = await Promise.all([etcdSession.watch(), kvorumSession.watch()]);
  assert.equal(printed, expected);
});
