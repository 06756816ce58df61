/** Runs `kvorumctl backup` on an archive alone, and follows a cluster's archiver. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "@kvorum/client";
import type { BackupProgress } from "@kvorum/proto";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Member } from "../harness/member.ts";
import { minimalEnv, runCommand, type RunResult } from "../harness/run-command.ts";
import { engineFlags, launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import type { ArchiveLocation } from "./archive-location.ts";
import { type FileContents, readContents } from "./contents.ts";

export interface ListedPoint {
  readonly revision: number;
  readonly time: string;
}

export interface ListedTimeline {
  readonly id: string;
  readonly parent: string | null;
  readonly current: boolean;
  readonly bytes: number;
  readonly spans: readonly { start: ListedPoint; end: ListedPoint; snapshots: number }[];
  readonly gaps: readonly { after: ListedPoint; before: ListedPoint | null; cause: string }[];
}

export const LONG_WAIT = { timeoutMs: 120_000, intervalMs: 100 };

export class ArchiveCommands {
  readonly #url: string;
  readonly #environment: NodeJS.ProcessEnv;
  readonly #dir = makeTempDir("restored");

  constructor(
    { url, environment }: Pick<ArchiveLocation, "url" | "environment">,
    identityFile?: string,
  ) {
    this.#url = url;
    this.#environment = minimalEnv({ ...environment, KVORUMCTL_IDENTITY: identityFile });
  }

  run(...args: string[]): Promise<RunResult> {
    const [program = "", ...base] = launcher("kvorumctl");
    const options = { env: this.#environment, cwd: this.#dir, timeoutMs: 1_800_000 };
    return runCommand(program, [...base, "backup", ...args, `--from=${this.#url}`], options);
  }

  /** Runs a command that must succeed without a warning. */
  async json<T>(...args: string[]): Promise<T> {
    const { code, stdout, stderr } = await this.run(...args, "-w", "json");
    assert.ok(code === 0 && !/warning/i.test(stderr), `${args.join(" ")}: ${stdout}${stderr}`);
    return JSON.parse(stdout) as T;
  }

  async list(): Promise<readonly ListedTimeline[]> {
    return (await this.json<{ timelines: ListedTimeline[] }>("list")).timelines;
  }

  /** Resolves to the number of hashes that were compared. */
  async verify(): Promise<number> {
    const { timelines } = await this.json<{ timelines: { comparedHashes: number }[] }>("verify");
    return timelines.reduce((sum, { comparedHashes }) => sum + comparedHashes, 0);
  }

  /** Restores to a snapshot file, and reads it. */
  async restore(...args: string[]): Promise<FileContents> {
    const file = join(this.#dir, "restored.db");
    await this.json("restore", `--output=${file}`, "--bump-revision=0", ...args);
    const contents = await readContents(file);
    rmSync(file);
    return contents;
  }

  /** Resolves to the message of a restore that must fail. */
  async refusal(...args: string[]): Promise<string> {
    const { code, stderr } = await this.run("restore", "--output=refused.db", ...args);
    assert.equal(code, 1, stderr);
    return stderr;
  }

  /** Makes a stopped member without data the only member of a restored cluster. Resolves to its revision. */
  async restoreMember(member: Member): Promise<number> {
    member.flags["initial-cluster"] =
      `${member.name}=${member.flags["initial-advertise-peer-urls"]}`;
    const args = ["restore", ...bootstrapFlags(member), ...engineFlags()];
    return (await this.json<{ newRevision: number }>(...args)).newRevision;
  }
}

/** The flags that restore a data directory for this member. */
export function bootstrapFlags({ flags }: Member): string[] {
  const names = "name data-dir initial-cluster initial-cluster-token initial-advertise-peer-urls";
  return names.split(" ").map((name) => `--${name}=${flags[name]}`);
}

export function waitForProgress(
  root: Client,
  description: string,
  isReached: (progress: BackupProgress) => boolean,
): Promise<BackupProgress> {
  const check = async (): Promise<BackupProgress | undefined> => {
    const progress = (await root.backup.status({ timeoutMs: 5_000 })).status?.progress;
    return progress !== undefined && isReached(progress) ? progress : undefined;
  };
  return waitFor(check, description, LONG_WAIT);
}

export function waitUntilArchived(root: Client, revision: number): Promise<BackupProgress> {
  const isArchived = ({ restorableRevision }: BackupProgress) => restorableRevision >= revision;
  return waitForProgress(root, `revision ${revision} to be archived`, isArchived);
}
