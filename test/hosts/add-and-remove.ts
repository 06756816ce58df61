import assert from "node:assert/strict";
import { tryCommand } from "./data-actions.ts";
import type { Action, Round } from "./round.ts";

interface Outcome {
  readonly member?: { readonly id: string };
  readonly members: readonly { readonly id: string; readonly peerUrls: readonly string[] }[];
  readonly changed?: boolean;
}

/** Adds a member that never starts, and removes it by name, with the flags of a script that is rerun. */
export function addAndRemove(round: Round): Action {
  const { cluster, random } = round;
  const { name, peerUrl } = cluster.spare;
  const role = random.pick(["--learner", "--read-replica"]);
  const add = ["member", "add", name, `--peer-urls=${peerUrl}`, role, "--if-not-exists"];
  const remove = ["member", "remove", name, "--if-exists"];
  const isDryRun = random.chance(0.25);
  const run = async (...args: string[]): Promise<Outcome> =>
    JSON.parse(await cluster.operator.retry(...args, "-o", "json")) as Outcome;
  const findId = async (): Promise<string | undefined> =>
    (await run("member", "list")).members.find(({ peerUrls }) => peerUrls.includes(peerUrl))?.id;
  let first: string | undefined;
  return {
    attempt: async () => {
      first = await tryCommand(round, [...add, "-o", "json", ...(isDryRun ? ["--dry-run"] : [])]);
    },
    finish: async () => {
      if (isDryRun) assert.equal(await findId(), undefined, "a dry run has added the member");
      const { member, changed } = await run(...add);
      assert.ok(member !== undefined);
      if (!isDryRun && first !== undefined) {
        assert.deepEqual([member.id, changed], [(JSON.parse(first) as Outcome).member?.id, false]);
      }
      assert.equal((await run(...remove, "--dry-run")).member?.id, member.id);
      assert.equal(await findId(), member.id, "a dry run has removed the member");
      await run(...remove);
      assert.equal(await findId(), undefined, "the removal by name has left the member");
      assert.equal((await run(...remove)).changed, false);
    },
  };
}
