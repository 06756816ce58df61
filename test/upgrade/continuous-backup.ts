/** One archive is written by two releases in turn, through a live restore in the mixed cluster. Both can restore it. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { waitFor } from "../harness/wait-for.ts";

type Command = readonly string[];

export async function checkBackupUpgrade(from: Command, to: Command): Promise<void> {
  const url = `file://${makeTempDir("archive")}`;
  const cluster = await Cluster.start({ size: 3, command: from, flags: { "backup-to": url } });
  const ctl = kvorumctl(cluster.endpoints);
  const oldCtl = new Ctl("kvorumctl", [from[0]!, join(dirname(from.at(-1)!), "kvorumctl")], "");
  const run = (...args: string[]) =>
    ctl.out(...args, "--command-timeout=60s", "--dial-timeout=20s");
  const succeeds = (...args: string[]) =>
    waitFor(() => run(...args), `kvorumctl ${args.join(" ")}`, { timeoutMs: 90_000 });
  const revisions: number[] = [];
  const write = async (): Promise<void> => {
    const { header } = JSON.parse(await succeeds("put", "k", "v", "-w", "json"));
    revisions.push(header.revision);
    await succeeds("backup", "now");
  };
  const restart = async (member: Member, command: Command): Promise<void> => {
    await member.stop();
    member.command = command;
    await member.start();
    await write();
  };
  try {
    const [first, second, third] = cluster.members as [Member, Member, Member];
    await write();
    await restart(first, to);
    await restart(second, to);
    const viaNew = ctl.withEndpoints(first.endpoint);
    await viaNew.out(
      "backup",
      "restore",
      "--live",
      "--yes",
      "--no-save-previous",
      "--to",
      `${revisions[0]}`,
      "--command-timeout=60s",
    );
    await write();
    await restart(second, from);
    await restart(second, to);
    await restart(third, to);
    await succeeds("status");
    assert.equal(new Set((await cluster.hashes()).values()).size, 1);
    assert.match(await succeeds("backup", "status", "-w", "json"), /"gaps":0/);
    await run("backup", "verify");
    for (const [name, reader] of [
      ["new", ctl],
      ["old", oldCtl],
    ] as const) {
      for (const revision of [revisions[1], revisions.at(-1)]) {
        const file = join(cluster.dir, `${name}-${revision}.db`);
        const args = ["backup", "restore", "--from", url, "--to", `${revision}`, "--output", file];
        assert.match(
          await reader.withEndpoints(cluster.endpoints).out(...args),
          new RegExp(`revision ${revision}\\b`),
        );
      }
    }
  } catch (error) {
    console.error(cluster.logs(15));
    throw error;
  } finally {
    await cluster.dispose();
  }
}
