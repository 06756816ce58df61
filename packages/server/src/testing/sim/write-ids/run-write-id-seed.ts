/**
 * One run in which all writes have IDs. Unlike `run-seed.ts`, it has authentication, a freeze of ten minutes and a rescue,
 * and no readers, so that a seed is cheap enough to search for rare interleavings.
 */
import { Prng } from "../../../base/lib/testing/prng.ts";
import type { MemberSettings } from "../../../member/member-options.ts";
import { checkArchive } from "../check-archive.ts";
import {
  CLUSTER_TOKEN,
  initialMember,
  initialMemberId,
  randomSettings,
} from "../cluster-config.ts";
import { CommitRecorder, Violation } from "../commit-record.ts";
import { ContinuousBackup } from "../continuous-backup.ts";
import { EventLog } from "../event-log.ts";
import { CHECK_MS, FinalChecks, POLL_MS, replayLog } from "../final-checks.ts";
import { History } from "../history.ts";
import { Nemesis } from "../nemesis.ts";
import { RestoreOperator, saveSnapshot } from "../restore-operator.ts";
import type { SeedOptions, SeedResult } from "../run-seed.ts";
import { type SimClock, SimTime } from "../sim-clock.ts";
import { SimMember } from "../sim-member.ts";
import { SimNetwork } from "../sim-network.ts";
import { Administrator, enableAuth, USERS } from "./administrator.ts";
import { pick } from "./resending-clients.ts";
import { WriteIdLoad } from "./write-id-load.ts";

export type WriteIdResult = Pick<SeedResult, "digest" | "counts" | "violation">;

const FAULT_PHASE_MS = 12_000;
const FREEZE_MS = 600_000;
const WRITERS = 2;
const COPIES = 20;
/** The events that are counted, by the end of their text. */
const COUNTED_EVENTS = { "applied snapshot": "Raft snapshot", crashes: "crash" };

export function runWriteIdSeed(
  options: Pick<SeedOptions, "seed" | "print">,
): Promise<WriteIdResult> {
  return new WriteIdRun(new Prng(options.seed), new EventLog(options.print)).run();
}

class WriteIdRun {
  readonly #prng: Prng;
  readonly #log: EventLog;
  readonly #time = new SimTime();
  readonly #clock: SimClock = this.#time.createClock();
  readonly #record = new CommitRecorder();
  readonly #history = new History();
  readonly #network: SimNetwork;
  readonly #settings: MemberSettings;
  readonly #hasAuth: boolean;
  readonly #load: WriteIdLoad;
  readonly #backup: ContinuousBackup | undefined;
  readonly #size: number;
  #members: SimMember[];
  #violation: Error | undefined;

  constructor(prng: Prng, log: EventLog) {
    this.#prng = prng;
    this.#log = log;
    this.#network = new SimNetwork(prng, this.#clock);
    // A periodic compaction would leave few responses that can be repeated.
    this.#settings = {
      ...randomSettings(prng),
      autoCompaction: { mode: "off" },
      usesCertificates: true,
    };
    this.#hasAuth = prng.chance(0.5);
    this.#load = new WriteIdLoad({ ...this.#parts, users: this.#hasAuth ? USERS : [""] });
    if (prng.chance(0.25)) this.#backup = new ContinuousBackup(this.#parts);
    this.#size = pick(prng, [1, 3, 3, 3, 3, 3, 3, 5])!;
    this.#members = Array.from({ length: this.#size }, (_, i) =>
      this.#createMember(initialMember(i).name),
    );
  }

  get #parts() {
    return {
      time: this.#time,
      clock: this.#clock,
      prng: this.#prng,
      network: this.#network,
      record: this.#record,
      history: this.#history,
      members: () => this.#members,
      report: (event: string) => this.#report(event),
      onViolation: (error: Error) => void (this.#violation ??= error),
    };
  }

  async run(): Promise<WriteIdResult> {
    try {
      await this.#runPhase(this.#start());
      await this.#runPhase(this.#disturb());
      await this.#runPhase(this.#checkRecovery());
      if (this.#prng.chance(0.5)) await this.#runPhase(this.#freeze());
      await this.#checkStores();
      const survivor = this.#prng.chance(0.4) ? pick(this.#prng, this.#members) : undefined;
      if (survivor !== undefined && this.#size > 1)
        await this.#runPhase(this.#leaveBehind(survivor));
      await this.#checkLog();
      if (survivor !== undefined) {
        await this.#runPhase(this.#rescue(survivor));
        await replayLog(this.#record.entries, this.#load.ledger);
      }
    } catch (error) {
      this.#violation ??= error as Error;
    }
    this.#report(`${this.#record.entries.length} entries`);
    return {
      digest: this.#log.digest(),
      counts: this.#load.ledger.counts,
      violation: this.#violation,
    };
  }

  async #runPhase(phase: Promise<void>): Promise<void> {
    await this.#time.settle(phase, FREEZE_MS + CHECK_MS);
    if (this.#violation !== undefined) throw this.#violation;
  }

  async #start(): Promise<void> {
    for (const member of this.#members) member.start();
    while (!this.#members.every(({ isReady }) => isReady)) await this.#clock.sleep(POLL_MS);
    if (!this.#hasAuth) return;
    await enableAuth(this.#members.find(({ member }) => member!.isLeader)!.api!);
    while (!this.#members.every(({ api }) => api!.isAuthEnabled)) await this.#clock.sleep(POLL_MS);
  }

  async #disturb(): Promise<void> {
    const parts = this.#parts;
    const { prng } = parts;
    const load = this.#load;
    const intervalMsMax = pick(prng, [1_500, 3_000, 6_000])!;
    const nemesis = new Nemesis({ ...parts, intervalMsMax, changeMembership: undefined });
    const administrator = new Administrator({
      ...parts,
      members: this.#members,
      clients: load.clients,
    });
    const restores = prng.chance(0.35) ? new RestoreOperator(parts) : undefined;
    Promise.all([load.run(WRITERS), nemesis.run(), administrator.run()]).catch(parts.onViolation);
    const restored = restores?.run(() => nemesis.strikeSoon()).catch(parts.onViolation);
    await this.#clock.sleep(FAULT_PHASE_MS);
    for (const part of [load, nemesis, administrator, restores]) part?.stop();
    this.#report("peace");
    await restored;
    while (this.#members.some(({ isStopping }) => isStopping)) await this.#clock.sleep(POLL_MS);
  }

  #checkRecovery(): Promise<void> {
    return this.#load.checkRecovery(() => this.#members);
  }

  /** Freezes all members, because ten minutes of heartbeats would cost more than the rest of the run. */
  async #freeze(): Promise<void> {
    for (const member of this.#members) member.pause(FREEZE_MS);
    this.#sendLateCopies();
    await this.#clock.sleep(FREEZE_MS);
    await this.#checkRecovery();
    this.#sendLateCopies();
    await this.#checkRecovery();
  }

  #sendLateCopies(): void {
    for (let count = 0; count < COPIES; count++) this.#load.clients.sendLateCopy();
  }

  async #checkStores(): Promise<void> {
    const members = this.#members;
    await new FinalChecks({ ...this.#parts, members, healthyMembers: () => members }).checkHashes();
    const file = await this.#time.settle(saveSnapshot(members[0]!.api!), CHECK_MS);
    if (file.includes("writeResults"))
      throw new Violation("a snapshot file contains the result table");
  }

  async #checkLog(): Promise<void> {
    const { entries } = this.#record;
    const model = await replayLog(entries, this.#load.ledger);
    const archive = this.#backup?.archive;
    if (archive === undefined) return;
    await checkArchive({
      archive,
      entries,
      model,
      prng: this.#prng,
      status: undefined,
      mayHaveGap: true,
    });
    this.#load.ledger.count("replayed archive");
  }

  /** Makes the other members acknowledge writes that the survivor lacks. */
  async #leaveBehind(survivor: SimMember): Promise<void> {
    const others = this.#members.filter((member) => member !== survivor);
    const id = initialMemberId(survivor.name);
    for (const { name } of others) {
      this.#network.disconnect(initialMemberId(name), id);
      this.#network.disconnect(id, initialMemberId(name));
    }
    this.#sendLateCopies();
    await this.#load.checkRecovery(() => others);
  }

  async #rescue(survivor: SimMember): Promise<void> {
    for (const member of this.#members) member.retire();
    this.#report(`rescue of ${survivor.name}`);
    this.#load.ledger.onRescue();
    const rescued = this.#createMember(survivor.name, survivor);
    this.#members = [rescued];
    rescued.start();
    while (!rescued.isReady) await this.#clock.sleep(1);
    // The second time, the log has passed the positions of the lost writes.
    for (let round = 0; round < 2; round++) {
      this.#sendLateCopies();
      await this.#checkRecovery();
    }
  }

  /** With a `survivor`, the member forces a new cluster from that one's disk. */
  #createMember(name: string, survivor?: SimMember): SimMember {
    const { prng, record } = this.#parts;
    const initialCluster = Array.from({ length: this.#size }, (_, i) => initialMember(i));
    const forceNewCluster = survivor !== undefined;
    const rescuedRecord: Pick<CommitRecorder, "recordApplied" | "recordLeader"> = {
      recordApplied(id, entry, nowMs) {
        record.truncate(entry.index - 1);
        record.recordApplied(id, entry, nowMs);
      },
      recordLeader: () => {},
    };
    return new SimMember({
      ...this.#parts,
      ...(survivor && { files: survivor.files, record: rescuedRecord }),
      name,
      settings: {
        ...this.#settings,
        ...this.#load.configure(name),
        name,
        clientURLs: [`http://${name}:2379`],
        forceNewCluster,
        flags: { ...this.#settings.flags, "force-new-cluster": forceNewCluster },
      },
      bootstrap: {
        name,
        initialCluster,
        advertisePeerURLs: [`http://${name}:2380`],
        initialClusterState: "new",
        initialClusterToken: CLUSTER_TOKEN,
        fetchMembership: () => Promise.resolve(undefined),
      },
      diskLatencyMs: prng.nextFloat() * (prng.chance(0.2) ? 80 : 8),
      applyMs: prng.chance(0.25) ? prng.nextFloat() * 8 : 0,
      clockReadMs: prng.chance(0.3) ? prng.nextFloat() : 0,
      skipsWalSync: false,
      isTrusted: this.#hasAuth,
      backup: this.#backup?.configure(name),
      onLog: (message) => this.#load.onLog(name, message),
    });
  }

  #report(event: string): void {
    this.#log.add(this.#time.nowMs, event);
    for (const [text, name] of Object.entries(COUNTED_EVENTS)) {
      if (event.endsWith(text)) this.#load.ledger.count(name);
    }
  }
}
