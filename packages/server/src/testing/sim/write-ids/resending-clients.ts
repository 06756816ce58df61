/**
 * Sends writes with IDs, and resends, hedges and copies them. No attempt goes to a rolled-back member, because its
 * gRPC server would refuse the attempt's cluster ID.
 */
import { EtcdError } from "@kvorum/proto";
import type { Prng } from "../../../base/lib/testing/prng.ts";
import { formatPosition, parseWriteId } from "../../../base/lib/write-id.ts";
import type { CommitRecorder } from "../commit-record.ts";
import type { SimClock } from "../sim-clock.ts";
import type { SimMember } from "../sim-member.ts";
import { isExpired, isSuccess } from "./check-write-ids.ts";
import { type Attempt, parsePosition, type Write, type WriteLedger } from "./write-ledger.ts";
import { drawRequest, sendRequest, type WriteRequest } from "./write-requests.ts";

export interface WriteIdParts {
  readonly members: () => readonly SimMember[];
  readonly clock: SimClock;
  readonly prng: Prng;
  readonly record: Pick<CommitRecorder, "lastIndex">;
  readonly ledger: WriteLedger;
  /** The names in the clients' certificates. Without authentication, the only name is empty. */
  readonly users: readonly string[];
  readonly report: (event: string) => void;
  readonly onViolation: (error: Error) => void;
}

const THINK_MS = 200;
const SAMPLE_MS = 100;
const ATTEMPTS_MAX = 4;
/** A client waits for one of these times before it hedges. */
const HEDGE_DELAYS_MS = [0, 10, 300, 300, 1_000];
/** A late copy is one of this many latest writes. */
const COPY_AGES = [2, 8, 40, Infinity];

export function pick<T>(prng: Prng, items: readonly T[]): T | undefined {
  return items[prng.nextInt(Math.max(1, items.length))];
}

export class ResendingClients {
  readonly #parts: WriteIdParts;
  #running = true;

  constructor(parts: WriteIdParts) {
    this.#parts = parts;
  }

  /** Lists the members that accept a write with an ID. */
  get endpoints(): SimMember[] {
    return this.#parts.members().filter(({ isReady, api }) => isReady && api?.isLearner === false);
  }

  async run(writers: number): Promise<void> {
    const loops = Array.from({ length: writers }, () => [this.#runWriter(), this.#runCopier()]);
    await Promise.all([...loops.flat(), this.#sampleEpochs()]);
  }

  stop(): void {
    this.#running = false;
  }

  createWrite(
    position: string,
    user: string,
    createRequest: (number: number) => WriteRequest,
  ): Write {
    const { prng, ledger } = this.#parts;
    const number = ledger.writes.length;
    const previous = ledger.writes.at(-1)?.id;
    // A faulty client uses one ID for two requests.
    const isReused = previous?.startsWith(`${position}.`) === true && prng.chance(0.1);
    const id = isReused ? previous : `${position}.${Buffer.from(prng.bytes(8)).toString("hex")}`;
    const write = { number, id, user, request: createRequest(number), attempts: [] };
    ledger.writes.push(write);
    if (isReused) ledger.count("reused ID");
    return write;
  }

  /** Never resolves if the member dies first. */
  async send(
    write: Write,
    kind: Attempt["kind"],
    member: SimMember,
    user: string = write.user,
  ): Promise<Attempt> {
    const { clock, prng, record, onViolation } = this.#parts;
    const sent = { kind, user, sentMs: clock.monotonicMs(), sentIndex: record.lastIndex };
    const attempt: Attempt = { ...sent, endIndex: Infinity, result: undefined, isRecorded: false };
    write.attempts.push(attempt);
    // A late copy can be a first attempt that a proxy or a frozen member has held.
    const isResend = kind === "late copy" ? prng.chance(0.5) : kind !== "first attempt";
    const onRecordedError = (): void => void (attempt.isRecorded = true);
    const api =
      user === ""
        ? member.api!
        : member.api!.withCredentials({ token: undefined, certificateName: user });
    const call = {
      isCanceled: false,
      writeAttempt: { id: parseWriteId(write.id), isResend, onRecordedError },
    };
    const { reads } = member.member!.core;
    await member.whenIdle();
    attempt.result = await sendRequest(api.withCall(call), write.request).catch((error: Error) => {
      // A member that stops closes its store, also while a response is being read from it.
      if (!(error instanceof EtcdError) && !reads.isStopped) onViolation(error);
      return error;
    });
    attempt.endIndex = record.lastIndex;
    return attempt;
  }

  /** Sends a copy of a random earlier write, and does not wait for the response. */
  sendLateCopy(member: SimMember | undefined = pick(this.#parts.prng, this.endpoints)): void {
    const { prng, ledger, users } = this.#parts;
    const write = pick(prng, ledger.writes.slice(-pick(prng, COPY_AGES)!));
    if (write === undefined || member === undefined) return;
    void this.send(write, "late copy", member, prng.chance(0.3) ? pick(prng, users) : undefined);
  }

  async #runWriter(): Promise<void> {
    const { clock, prng, users } = this.#parts;
    let position: string | undefined;
    for (; this.#running; await clock.sleep(prng.nextFloat() * THINK_MS)) {
      const member = pick(prng, this.endpoints);
      if (member === undefined) continue;
      const api = member.api!;
      if (position === undefined || prng.chance(0.5)) position = api.getLogPosition();
      if (position === undefined) continue;
      const { epoch, index } = parsePosition(position);
      // A faulty client, or one whose cluster was reverted, has a position that the log has not reached.
      const used = prng.chance(0.05)
        ? formatPosition(epoch, index + prng.nextInt(1_000))
        : position;
      const write = this.createWrite(used, pick(prng, users)!, (number) =>
        drawRequest(prng, number, api.currentRevision),
      );
      await this.#complete(write, member);
    }
  }

  async #complete(write: Write, first: SimMember): Promise<void> {
    const { clock, prng } = this.#parts;
    let kind: Attempt["kind"] = "first attempt";
    let member: SimMember | undefined = first;
    for (let count = 0; count < ATTEMPTS_MAX && member !== undefined && this.#running; count++) {
      const delay = clock.sleep(pick(prng, HEDGE_DELAYS_MS)!).then(() => undefined);
      const attempt: Attempt | undefined = await Promise.race([
        this.send(write, kind, member),
        delay,
      ]);
      const isFinal =
        attempt !== undefined && (isSuccess(attempt) || attempt.isRecorded || isExpired(attempt));
      // Otherwise the response is lost on its way to the client.
      if (isFinal && prng.chance(0.8)) return;
      kind = attempt === undefined ? "hedge" : "resend";
      member = pick(prng, this.endpoints);
    }
  }

  async #runCopier(): Promise<void> {
    const { clock, prng } = this.#parts;
    while (this.#running) {
      this.sendLateCopy();
      await clock.sleep(prng.nextFloat() * 2 * THINK_MS);
    }
  }

  async #sampleEpochs(): Promise<void> {
    const { clock, members, ledger } = this.#parts;
    for (; this.#running; await clock.sleep(SAMPLE_MS)) {
      for (const { name, api, member } of members()) {
        if (member === undefined) continue;
        const position = api!.getLogPosition();
        const epoch = position === undefined ? undefined : parsePosition(position).epoch;
        ledger.samples.push({
          name,
          epoch,
          index: member.core.state.applied.index,
        });
      }
    }
  }
}
