/** Helpers for members started with only the command that `kvorumctl member invite` prints. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Ctl } from "../harness/ctl.ts";
import { Member, type MemberExit } from "../harness/member.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

export interface ListedMember {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
}

interface MemberListJson {
  readonly members: readonly {
    readonly ID: number;
    readonly name?: string;
    readonly clientURLs?: readonly string[];
    readonly isLearner?: boolean;
  }[];
}

export async function listMembers(ctl: Ctl): Promise<ListedMember[]> {
  const { members } = await ctl.json<MemberListJson>("member", "list", "--hex");
  return members.map(({ ID, name = "", clientURLs = [], isLearner = false }) => {
    return { id: String(ID), name, clientURLs, isLearner };
  });
}

/**
 * Returns an unstarted member that runs the join command `line` in its own directory. `line` may include extra flags.
 */
export function memberFromCommand(line: string, dir: string = makeTempDir("invited")): Member {
  const [program, ...args] = line.trim().split(" ");
  assert.equal(program, "kvorum", `not a kvorum command: ${line}`);
  const command = [...launcher("kvorum"), ...args];
  return new Member({
    name: "invited",
    command,
    flags: {},
    clientPort: 0,
    peerPort: 0,
    dataDir: join(dir, "unused"),
    cwd: dir,
  });
}

/** Waits until the cluster has promoted the member with this name. */
export function waitForPromotion(ctl: Ctl, name: string): Promise<ListedMember> {
  const find = async (): Promise<ListedMember | undefined> =>
    (await listMembers(ctl)).find((member) => member.name === name && !member.isLearner);
  return waitFor(find, `${name} to be promoted`, { timeoutMs: 60_000 });
}

/** Removes a member, retrying because the cluster rejects removals for a few seconds after a member has connected. */
export async function removeMember(ctl: Ctl, { id }: ListedMember): Promise<void> {
  const isRemoved = async (): Promise<boolean> => {
    await ctl.run(["member", "remove", id]);
    return !(await listMembers(ctl)).some((member) => member.id === id);
  };
  await waitFor(isRemoved, `member ${id} to be removed`, { timeoutMs: 60_000 });
}

/** Runs a join command that must fail. Resolves to the error in its log. */
export async function joinError(line: string, dir?: string): Promise<string> {
  const member = memberFromCommand(line, dir);
  member.spawn();
  const { code }: MemberExit = await member.exited(30_000);
  assert.equal(code, 1, member.logTail());
  const last = JSON.parse(member.log.at(-1) ?? "{}") as { error?: string };
  return last.error ?? "";
}
