/** The checks at the end of a run, which compare the clients' history and the members' state with a reference model. */
import { AlarmRequest, AlarmType, type BackupStatus } from "@kvorum/proto";
import type { Prng } from "../../base/lib/testing/prng.ts";
import { checkArchive } from "./check-archive.ts";
import { checkConfiguration } from "./check-configuration.ts";
import { checkHistory, isPurge } from "./check-history.ts";
import { checkRestores, findLeftovers } from "./check-restores.ts";
import { checkRevocations, checkTxns } from "./check-txns.ts";
import {
  checkLeases,
  checkReads,
  checkUnappliedWrites,
  checkWatches,
  checkWrites,
} from "./checkers.ts";
import type { ClusterAge } from "./cluster-age.ts";
import { type CommitRecorder, type CommittedEntry, Violation } from "./commit-record.ts";
import type { ContinuousBackup } from "./continuous-backup.ts";
import type { History } from "./history.ts";
import { ReferenceModel } from "./reference-model.ts";
import { type SimClock, SimTime } from "./sim-clock.ts";
import type { SimMember } from "./sim-member.ts";
import { checkWriteIds } from "./write-ids/check-write-ids.ts";
import { LogFacts } from "./write-ids/log-facts.ts";
import type { WriteLedger } from "./write-ids/write-ledger.ts";

export const SETTLE_MS = 60_000;
/** A check may read hundreds of times from a disk that takes a quarter of a second for each read. */
export const CHECK_MS: number = 4 * SETTLE_MS;
export const POLL_MS = 100;

export interface FinalChecksParts {
  readonly time: SimTime;
  readonly clock: SimClock;
  readonly prng: Prng;
  readonly record: CommitRecorder;
  readonly history: History;
  readonly members: readonly SimMember[];
  readonly age?: ClusterAge | undefined;
  readonly healthyMembers: () => readonly SimMember[];
}

interface Features {
  readonly backup: ContinuousBackup | undefined;
  readonly hasRestores: boolean;
  readonly writeIds?: WriteLedger | undefined;
}

/** Builds the reference model on a clock of its own, and checks the writes with IDs against it. */
export async function replayLog(
  entries: readonly CommittedEntry[],
  writeIds: WriteLedger | undefined,
  age?: ClusterAge,
): Promise<ReferenceModel> {
  const time = new SimTime();
  const log = new LogFacts();
  const built = ReferenceModel.build(
    entries,
    time.createClock(),
    writeIds && log.add.bind(log),
    age,
  );
  const model = await time.settle(built, CHECK_MS);
  if (writeIds !== undefined) checkWriteIds(writeIds, log, model);
  return model;
}

export class FinalChecks {
  readonly #parts: FinalChecksParts;

  constructor(parts: FinalChecksParts) {
    this.#parts = parts;
  }

  /** Throws the first violation. `status` is that of the archive once it has caught up. */
  async run(
    status: BackupStatus | undefined,
    { backup, hasRestores, writeIds }: Features,
  ): Promise<void> {
    const { history } = this.#parts;
    const entries = [...this.#parts.record.entries];
    // The cluster must not advance beyond the model before the archive is checked.
    const model = await replayLog(entries, writeIds, this.#parts.age);
    checkWrites(history, model);
    checkUnappliedWrites(history, model);
    checkReads(history, model);
    checkTxns(history, model);
    checkRevocations(model);
    checkWatches(history, model);
    checkLeases(history, model);
    checkRestores(history, model);
    if (backup !== undefined) {
      const { archive } = backup;
      const mayHaveGap = !backup.isLogKeptBy(this.#parts.members);
      await checkArchive({ archive, entries, model, prng: this.#parts.prng, status, mayHaveGap });
    }
    for (const member of this.#parts.healthyMembers()) checkConfiguration(member);
    await this.checkHashes();
    await this.#checkAlarms();
    await this.#checkHistories(model, entries.length);
    if (hasRestores) await this.#runUntilSettled(this.#checkLeftovers());
  }

  /** `replayedCount` is the number of entries that the reference model has applied. */
  async #checkHistories(model: ReferenceModel, replayedCount: number): Promise<void> {
    try {
      for (const { api, name } of this.#parts.healthyMembers()) {
        if (api !== undefined) await this.#runUntilSettled(checkHistory(name, api, model));
      }
    } catch (error) {
      // A purge that was in flight when the clients stopped may be committed during the checks.
      if (!this.#parts.record.entries.slice(replayedCount).some(isPurge)) throw error;
    }
  }

  async #checkLeftovers(): Promise<void> {
    for (const member of this.#parts.healthyMembers()) {
      const endMs = this.#parts.time.nowMs + SETTLE_MS;
      for (let left; (left = await findLeftovers(member)).length > 0;) {
        if (this.#parts.time.nowMs > endMs) {
          throw new Violation(`${member.name} keeps ${left.join()}`);
        }
        await this.#parts.clock.sleep(POLL_MS);
      }
    }
  }

  async checkHashes(): Promise<void> {
    // Query all members at the same revision, because leases may still expire in the meantime.
    const revision = Math.min(
      ...this.#parts.healthyMembers().map(({ api }) => api?.currentRevision ?? Infinity),
    );
    const hashes = new Map<number, number>();
    for (const { api, name } of this.#parts.healthyMembers()) {
      if (api === undefined) continue;
      const { hash, compactRevision } = await this.#runUntilSettled(api.hashKV({ revision }));
      // A stored hash also depends on the previous compaction, which may differ after a snapshot, so compare only
      // hashes with the same compacted revision.
      const expected = hashes.get(compactRevision) ?? hash;
      hashes.set(compactRevision, expected);
      if (hash !== expected) {
        throw new Violation(`${name} has hash ${hash} at ${revision}, others have ${expected}`);
      }
    }
  }

  /** Checks that the members' own corruption checks found no difference during the run. */
  async #checkAlarms(): Promise<void> {
    for (const { api, name } of this.#parts.healthyMembers()) {
      if (api === undefined) continue;
      const request = AlarmRequest.create({ alarm: AlarmType.CORRUPT });
      const { alarms } = await this.#runUntilSettled(api.alarm(request));
      if (alarms.length > 0) throw new Violation(`${name} reports a CORRUPT alarm`);
    }
  }

  #runUntilSettled<T>(promise: Promise<T>): Promise<T> {
    return this.#parts.time.settle(promise, CHECK_MS);
  }
}
