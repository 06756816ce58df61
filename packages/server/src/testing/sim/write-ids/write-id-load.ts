/** Adds writes with IDs and small result tables to a run, and checks that deduplication recovers. */
import { AlarmRequest_AlarmAction, AlarmType, toRangeRequest } from "@kvorum/proto";
import { Violation } from "../commit-record.ts";
import type { SimMember } from "../sim-member.ts";
import { isSuccess } from "./check-write-ids.ts";
import { pick, ResendingClients, type WriteIdParts } from "./resending-clients.ts";
import { type Attempt, parsePosition, WriteLedger } from "./write-ledger.ts";
import { createPlainPut } from "./write-requests.ts";

/** The smallest table holds about 15 writes, and a run never fills the largest. */
const TABLE_BYTES = [600, 2_000, 2 ** 20];
const RECOVERY_MS = 30_000;
const RETRY_MS = 500;

/** An alarm stays if its member is lost. */
async function disarm({ api, member }: SimMember, healthy: readonly SimMember[]): Promise<void> {
  for (const alarm of member!.core.state.alarms.list(AlarmType.NOSPACE)) {
    if (healthy.some((other) => other.api?.id === alarm.memberID)) continue;
    await api!.alarm({ ...alarm, action: AlarmRequest_AlarmAction.DEACTIVATE });
  }
}

export class WriteIdLoad {
  readonly ledger: WriteLedger = new WriteLedger();
  readonly clients: ResendingClients;
  readonly #parts: WriteIdParts;
  readonly #usualTableBytes: number;
  readonly #tableBytes = new Map<string, number>();

  constructor(parts: Omit<WriteIdParts, "ledger">) {
    this.#parts = { ...parts, ledger: this.ledger };
    this.clients = new ResendingClients(this.#parts);
    this.#usualTableBytes = pick(parts.prng, TABLE_BYTES)!;
  }

  /** Draws the size of a new member's result table. Members differ in it if their quotas do. */
  configure(name: string): { writeResultBytes: number } {
    const { prng, ledger } = this.#parts;
    const writeResultBytes = prng.chance(0.8) ? this.#usualTableBytes : pick(prng, TABLE_BYTES)!;
    this.#tableBytes.set(name, writeResultBytes);
    ledger.tableBytesMin = Math.min(ledger.tableBytesMin, writeResultBytes);
    return { writeResultBytes };
  }

  /** Call with each message that a member logs. */
  onLog(name: string, message: string): void {
    if (message !== "applied snapshot") return;
    if (this.#tableBytes.get(name)! < Math.max(...this.#tableBytes.values()))
      this.ledger.largerTableIndexes.push(this.#parts.record.lastIndex);
  }

  async run(writers: number): Promise<void> {
    await this.clients.run(writers);
  }

  stop(): void {
    this.clients.stop();
  }

  /** Call once the faults have ended. All members must agree on an epoch, and serve a new write and its resend. */
  async checkRecovery(members: () => readonly SimMember[]): Promise<void> {
    const { clock } = this.#parts;
    const endMs = clock.monotonicMs() + RECOVERY_MS;
    for (;;) {
      const timeout = clock.sleep(RECOVERY_MS / 2).then(() => "a member does not respond");
      const problem = await Promise.race([this.#findProblem(members()).catch(String), timeout]);
      if (problem === undefined) return this.ledger.count("checked recovery");
      if (clock.monotonicMs() > endMs)
        throw new Violation(`deduplication does not recover: ${problem}`);
      await clock.sleep(RETRY_MS);
    }
  }

  async #findProblem(members: readonly SimMember[]): Promise<string | undefined> {
    const { clients } = this;
    const starting = members.find(({ isReady }) => !isReady);
    if (starting !== undefined) return `${starting.name} is not ready`;
    const endpoints = clients.endpoints.filter((member) => members.includes(member));
    for (const [number, machine] of endpoints.entries()) {
      await machine.api!.range(toRangeRequest({ key: "plain" }));
      await disarm(machine, members);
      const position = machine.api!.getLogPosition();
      if (position === undefined) return `${machine.name} has no epoch`;
      const write = clients.createWrite(position, this.#parts.users[0]!, createPlainPut);
      const attempts: Attempt[] = [
        await clients.send(write, "first attempt", machine),
        await clients.send(write, "resend", endpoints.at(number - 1)!),
      ];
      const failed = attempts.find((attempt) => !isSuccess(attempt));
      if (failed !== undefined)
        return `a ${failed.kind} fails: ${(failed.result as Error).message}`;
      const { bytes } = machine.member!.core.state.writeResults;
      // A record that exceeds the pages of a small table gets a page of its own.
      if (bytes > 1.5 * this.#tableBytes.get(machine.name)!)
        return `the table of ${machine.name} has ${bytes} bytes`;
    }
    const epochs = members.map(({ api }) => parsePosition(api!.getLogPosition() ?? "0.0").epoch);
    return new Set(epochs).size === 1 ? undefined : `the members have the epochs ${epochs.join()}`;
  }
}
