/** Writes many times the quota to a secure cluster, with compactions, snapshots, member kills and continuous backup. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { ArchiveCommands, waitUntilArchived } from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import { readPairs } from "../backup/contents.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Churn } from "./churn.ts";
import { deploy, type Deployment } from "./deployment.ts";
import { KubeApiserver } from "./kube-apiserver.ts";
import { type Resources, measureResources, storeBytes } from "./resources.ts";

export interface SoakOptions {
  readonly quotaBytes: number;
  /** The run stops after writing this multiple of the quota. */
  readonly quotas: number;
  /** It also stops after this time. */
  readonly minutes?: number;
  /** Data written between faults, as a multiple of the quota. Kills and snapshots alternate. */
  readonly faultInterval: number;
  /** Adds a rolling restart after each snapshot. A short run would then end before its last kind of kill. */
  readonly hasRestarts?: boolean;
  readonly seed: number;
  /** The path of the kube-apiserver binary. Without it, the run has no Kubernetes load. */
  readonly kubeApiserver?: string | undefined;
  readonly log: (line: string) => void;
}

const WRITERS = 32;
const COMPACTIONS_PER_QUOTA = 6;
const SAMPLES_PER_QUOTA = 64;
const STALL_TIMEOUT = { timeoutMs: 600_000, intervalMs: 20 };

const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`;

/** Resolves to resource samples of the member that is never killed, evenly spaced by bytes written. */
export async function soak(options: SoakOptions): Promise<readonly Resources[]> {
  const quota = String(options.quotaBytes);
  const location = directoryLocation();
  const deployment = await deploy({
    "quota-backend-bytes": quota,
    "history-max-bytes": quota,
    "backup-to": location.url,
    "backup-retention-count": "2",
  });
  const run = new SoakRun(deployment, options);
  try {
    await run.load();
    await run.verify();
    await run.verifyBackup(new ArchiveCommands(location));
    return run.samples;
  } catch (error) {
    options.log(deployment.cluster.logs(25));
    throw error;
  } finally {
    await run.close();
  }
}

class SoakRun {
  readonly samples: Resources[] = [];
  readonly #deployment: Deployment;
  readonly #options: SoakOptions;
  readonly #churn: Churn;
  readonly #kubernetes: KubeApiserver | undefined;
  readonly #stop = new AbortController();
  /** The revision of the next compaction. */
  #compactRevision = 0;
  #isClosed = false;
  #peakLiveBytes = 0;
  #peakStoreBytes = 0;
  readonly #startedAt = performance.now();
  readonly #isRunning = (): boolean =>
    !this.#stop.signal.aborted &&
    performance.now() - this.#startedAt < (this.#options.minutes ?? Infinity) * 60_000 &&
    this.#churn.writtenBytes < this.#options.quotas * this.#options.quotaBytes;

  constructor(deployment: Deployment, options: SoakOptions) {
    this.#deployment = deployment;
    this.#options = options;
    this.#churn = new Churn(deployment.app);
    this.#kubernetes =
      options.kubeApiserver === undefined ? undefined : new KubeApiserver(deployment);
  }

  async load(): Promise<void> {
    const { faultInterval, kubeApiserver, seed } = this.#options;
    await this.#kubernetes?.start(kubeApiserver!);
    const writers = Array.from({ length: WRITERS }, (_, index) =>
      this.#churn.write(index, seed, this.#isRunning),
    );
    await Promise.all([
      Promise.all(writers).then(() => this.#stop.abort()),
      this.#churn.lease(this.#isRunning),
      ...[0, 1].map((writer) => this.#churn.watch(writer, this.#stop.signal)),
      this.#kubernetes?.write(this.#isRunning),
      this.#repeatEvery(1 / COMPACTIONS_PER_QUOTA, () => this.#compact()),
      this.#repeatEvery(1 / SAMPLES_PER_QUOTA, () => this.#sample()),
      this.#repeatEvery(faultInterval, (round) =>
        round % 2 === 0 ? this.#kill(round / 2) : this.#saveSnapshot().then(() => this.#restart()),
      ),
      this.#repeatEvery(1, () => this.#report()),
    ]);
  }

  async verify(): Promise<void> {
    const { endpoints, root } = this.#deployment;
    this.#report();
    for (const endpoint of endpoints) await this.#churn.verify(endpoint);
    await this.#kubernetes?.verify();
    const responses = await Promise.all(
      endpoints.map((endpoint) => root.maintenance.hashKV(endpoint, this.#churn.revision)),
    );
    assert.equal(new Set(responses.map(({ hash }) => hash)).size, 1, "the members' hashes differ");
    assert.deepEqual((await root.maintenance.alarm({})).alarms, []);
    assert.ok(this.#churn.events > 0, "the watchers received nothing");
    this.#churn.retries.assertFewRejections();
  }

  /** Compares at one revision, because kube-apiserver's leases go on writing. */
  async verifyBackup(commands: ArchiveCommands): Promise<void> {
    const { root } = this.#deployment;
    const { revision } = (await root.kv.range({ key: "x" })).header!;
    const expected = await readPairs(root, revision);
    const { gapsTotal, lastGap } = await waitUntilArchived(root, revision);
    assert.equal(gapsTotal, 0, `the backup has a gap: ${lastGap?.reason}`);
    const { bytes, spans } = (await commands.list())[0]!;
    // Pruning follows the verification of a snapshot, so a third one may exist.
    assert.ok(spans.length === 1 && spans[0]!.snapshots <= 3, JSON.stringify(spans));
    const hashes = await commands.verify();
    assert.deepEqual((await commands.restore(`--to=${revision}`)).pairs, expected);
    this.#options.log(
      `the backup of ${megabytes(bytes)} passed ${hashes} hash comparisons, and restores revision ${revision}`,
    );
  }

  async close(): Promise<void> {
    const { app, cluster, root } = this.#deployment;
    this.#isClosed = true;
    this.#stop.abort();
    this.#kubernetes?.stop();
    for (const client of [app, root]) client.close();
    await cluster.dispose();
  }

  /**
   * The store size limit. Just before a compaction, a store holds the current values and the writes of two compaction
   * intervals.
   */
  get #storeBytesMax(): number {
    return (
      3 * (this.#peakLiveBytes + (2 * this.#options.quotaBytes) / COMPACTIONS_PER_QUOTA) + 64e6
    );
  }

  async #waitForWrites(quotas: number): Promise<void> {
    const target = this.#churn.writtenBytes + quotas * this.#options.quotaBytes;
    await waitFor(
      () => this.#churn.writtenBytes >= target || !this.#isRunning(),
      "writes",
      STALL_TIMEOUT,
    );
  }

  async #repeatEvery(quotas: number, work: (round: number) => Promise<void> | void): Promise<void> {
    for (let round = 0; ; round++) {
      await this.#waitForWrites(quotas);
      if (!this.#isRunning()) return;
      await work(round);
    }
  }

  /** Like Kubernetes, compacts to the revision of one interval ago, without waiting for the physical compaction. */
  async #compact(): Promise<void> {
    const revision = this.#compactRevision;
    this.#compactRevision = this.#churn.revision;
    if (revision === 0) return;
    await this.#churn.retries
      .run(() => this.#deployment.root.kv.compact({ revision }, { timeoutMs: 1_000 }))
      .catch((error: Error) => assert.match(error.message, /has been compacted/));
  }

  /** Kills followers and leaders. Every third killed member stays down until it needs a snapshot from the leader. */
  async #kill(round: number): Promise<void> {
    const { cluster, ctl, endpoints, root } = this.#deployment;
    const index = 1 + (round % 2);
    if (round % 4 < 2) {
      const { header } = await root.maintenance.status(endpoints[index]!);
      await ctl.run(["move-leader", header!.memberId.toString(16)]);
    }
    const member = cluster.member(index);
    await member.kill();
    await this.#waitForWrites(round % 3 === 2 ? 1.25 : this.#options.faultInterval / 8);
    await this.#start(member);
    this.#options.log(`${member.name} was killed and has caught up`);
  }

  /** The first member keeps running, because a restart would hide a leak from the samples. */
  async #restart(): Promise<void> {
    if (!this.#options.hasRestarts) return;
    for (const member of this.#deployment.cluster.members.slice(1)) {
      await member.stop();
      await this.#start(member);
      this.#options.log(`${member.name} was restarted`);
    }
  }

  /** After a failure, the faults in progress outlive `close`, and nothing would stop the new process. */
  async #start(member: Member): Promise<void> {
    assert.ok(!this.#isClosed, "the run has failed");
    member.spawn();
    await member.ready(STALL_TIMEOUT.timeoutMs);
  }

  async #saveSnapshot(): Promise<void> {
    const { cluster, ctl, endpoints } = this.#deployment;
    const file = join(cluster.dir, "snapshot.db");
    for (const command of ["save", "status"]) {
      const { code, stderr } = await ctl
        .withEndpoints(endpoints[0]!)
        .run(["snapshot", command, file, "--command-timeout=10m"], STALL_TIMEOUT);
      assert.equal(code, 0, stderr);
      this.#options.log(`snapshot ${command} succeeded`);
    }
  }

  #sample(): void {
    const { cluster } = this.#deployment;
    this.#peakLiveBytes = Math.max(this.#peakLiveBytes, this.#churn.liveBytes);
    this.samples.push(measureResources(cluster.member(0)));
    for (const member of cluster.members) {
      const bytes = storeBytes(member);
      this.#peakStoreBytes = Math.max(this.#peakStoreBytes, bytes);
      assert.ok(bytes <= this.#storeBytesMax, `${member.name}'s store reached ${megabytes(bytes)}`);
      assert.ok(!member.hasLogged("NOSPACE"), `${member.name} raised an alarm`);
    }
  }

  #report(): void {
    const { memoryBytes, descriptors } = measureResources(this.#deployment.cluster.member(0));
    this.#options.log(
      `${megabytes(this.#churn.writtenBytes)} written, ${this.#kubernetes?.updates ?? 0} ConfigMap updates; ` +
        `largest store ${megabytes(this.#peakStoreBytes)} of ${megabytes(this.#storeBytesMax)} allowed; ` +
        `memory ${megabytes(memoryBytes)}, ${descriptors} descriptors; ${this.#churn.retries.summary}`,
    );
  }
}
