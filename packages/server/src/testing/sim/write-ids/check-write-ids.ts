/** Compares the result of every attempt of a write with the committed log and the reference model. */
import { isDeepStrictEqual } from "node:util";
import {
  type KeyValue,
  type TxnResponse,
  WRITE_HAD_NO_EFFECT,
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import { findPurge, purgesForKey } from "../../../store/history/segments/purges.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import { checkTxn } from "../check-txns.ts";
import { Violation } from "../commit-record.ts";
import type { ReferenceModel } from "../reference-model.ts";
import type { Application, Boundary, LogFacts } from "./log-facts.ts";
import { type Attempt, parsePosition, type Write, type WriteLedger } from "./write-ledger.ts";
import { type Response, toTxnRequest } from "./write-requests.ts";

/** A table must keep one write of a run for each this many bytes. It allows for rejections and partly filled pages. */
const BYTES_PER_WRITE = 256;
const LOST_RESPONSE = /the write was applied at revision (\d+)/;
const MINUTE_MS = 60_000;

interface Run {
  readonly ledger: WriteLedger;
  readonly log: LogFacts;
  readonly model: ReferenceModel;
  /** Returns the entry that ends an epoch, if there is one. */
  readonly findEnd: (epoch: bigint) => Boundary | undefined;
}

export function isExpired({ result }: Attempt): boolean {
  return result instanceof Error && result.message === WRITE_ID_EXPIRED.message;
}

export function isSuccess({ result }: Attempt): boolean {
  return result !== undefined && !(result instanceof Error);
}

export function checkWriteIds(ledger: WriteLedger, log: LogFacts, model: ReferenceModel): void {
  const restores = model.restores.map(({ index }): Boundary => ({ index, cause: "restore" }));
  const boundaries = [...log.boundaries, ...restores].sort((a, b) => a.index - b.index);
  const findEnd = (epoch: bigint): Boundary | undefined => {
    const start = log.epochStarts.get(epoch);
    // Only a rescue can discard the start of an epoch.
    return start === undefined
      ? { index: 0, cause: "rescue" }
      : boundaries.find(({ index }) => index > start);
  };
  const run = { ledger, log, model, findEnd };
  for (const write of ledger.writes) new WriteCheck(run, write).run();
  checkEpochs(run);
}

/** Checks that no member keeps an epoch after its end, and that a restart or a Raft snapshot loses none. */
function checkEpochs({ ledger, log, findEnd }: Run): void {
  const lastIndexes = new Map<bigint, number>();
  for (const { name, epoch, index } of ledger.samples) {
    if (epoch === undefined) continue;
    lastIndexes.set(epoch, Math.max(index, lastIndexes.get(epoch) ?? 0));
    const end = findEnd(epoch);
    if (end !== undefined && end.index <= index) {
      throw new Violation(`${name} keeps its epoch after the ${end.cause} at entry ${end.index}`);
    }
  }
  for (const { name, epoch, index } of ledger.samples) {
    for (const [other, lastIndex] of lastIndexes) {
      const isLive = log.epochStarts.get(other)! <= index && index <= lastIndex;
      if (isLive && other !== epoch) {
        throw new Violation(`${name} has lost its result table at entry ${index}`);
      }
    }
  }
}

class WriteCheck {
  readonly #run: Run;
  readonly #write: Write;
  readonly #application: Application | undefined;
  readonly #end: Boundary | undefined;
  #firstResult: Response | string | undefined;

  constructor(run: Run, write: Write) {
    this.#run = run;
    this.#write = write;
    this.#application = run.log.applications.get(write.number);
    this.#end = run.findEnd(parsePosition(write.id).epoch);
  }

  run(): void {
    const { attempts } = this.#write;
    const application = this.#application;
    if (application !== undefined) {
      this.#checkBeforeEnd(application.index);
      const causes = attempts.filter(({ sentIndex }) => sentIndex < application.index);
      if (causes.length > 0 && causes.every(isExpired))
        this.#fail("was applied by an attempt that had expired");
    }
    for (const attempt of attempts) {
      if (attempt.result === undefined) continue;
      this.#count(attempt);
      if (isExpired(attempt)) this.#checkExpiry(attempt);
      else if (isSuccess(attempt) || attempt.isRecorded) this.#checkResult(attempt, attempt.result);
    }
  }

  #checkBeforeEnd(index: number): void {
    const end = this.#end;
    if (end !== undefined && end.index <= index)
      this.#fail(`crosses the ${end.cause} at entry ${end.index}`);
  }

  #checkResult(attempt: Attempt, result: Response | Error): void {
    const { ledger, model } = this.#run;
    // The log does not show the rescue of a sole member.
    if (this.#write.number < ledger.writesBeforeRescue) this.#fail("crosses the rescue");
    const { index, user } = this.#application ?? this.#fail("has a result, but is not in the log");
    this.#checkBeforeEnd(attempt.sentIndex);
    if (attempt.user !== user) this.#fail(`of ${user} leaks to ${attempt.user}`);
    const revision = model.revisionAfter(index)!;
    if (result instanceof Error) {
      const changedAt = revision === model.revisionAfter(index - 1) ? 0 : revision;
      const reported = Number(LOST_RESPONSE.exec(result.message)?.[1] ?? 0);
      if (reported !== changedAt)
        this.#fail(`has the revision ${changedAt}, but fails with: ${result.message}`);
      if (reported > 0 || result.message === WRITE_HAD_NO_EFFECT.message)
        return ledger.count("response lost to a compaction or a purge");
      return this.#checkSameResult(result.message);
    }
    if (this.#isRevoked(attempt)) this.#fail(`leaks to ${user} after a revocation`);
    const isFirst = this.#firstResult === undefined;
    this.#checkSameResult({ ...result });
    if (result.header?.revision !== revision)
      this.#fail(`has the revision ${revision}, not ${result.header?.revision}`);
    if (!("responses" in result)) return;
    if (isFirst)
      checkTxn({ request: toTxnRequest(this.#write.request)!, response: result }, revision, model);
    if (index <= attempt.sentIndex && this.#isPurged(result, attempt))
      this.#fail("leaks a purged value");
  }

  #checkSameResult(result: Response | string): void {
    this.#firstResult ??= result;
    if (!isDeepStrictEqual(result, this.#firstResult)) this.#fail("has two different results");
  }

  /** True if the user lacked the permission during the whole attempt. A lease grant needs none. */
  #isRevoked({ user, sentIndex, endIndex }: Attempt): boolean {
    const states = this.#run.log.statesAfter(sentIndex, endIndex);
    const needsPermission = this.#write.request.kind !== "leaseGrant";
    return (
      needsPermission &&
      states.length > 0 &&
      states.every(({ revokedUsers }) => revokedUsers.includes(user))
    );
  }

  #isPurged(response: TxnResponse, { sentIndex }: Attempt): boolean {
    const { log, model } = this.#run;
    const { revision } = response.header!;
    const purges =
      log.statesAfter(sentIndex)[0]?.purges.filter((purge) => purge.revision >= revision) ?? [];
    return (
      purges.length > 0 &&
      listKvs(response).some((kv) => {
        const key = bytesToKey(kv.key);
        const after = Math.max(kv.modRevision, revision - 1);
        const next = model.events.find((event) => event.revision > after && event.key === key);
        return findPurge(purgesForKey(purges, key), next?.revision ?? Infinity) !== undefined;
      })
    );
  }

  /** An expiry is always safe, so this check keeps a cluster from passing the others by declining everything. */
  #checkExpiry({ user, sentIndex, endIndex }: Attempt): void {
    const { ledger, log } = this.#run;
    const { epoch, index } = parsePosition(this.#write.id);
    const start = log.epochStarts.get(epoch) ?? 0;
    const countWrites = (at: number): number =>
      log.statesAfter(at)[0]?.writes ?? log.applications.size;
    const causes = {
      "the end of the epoch":
        (this.#end?.index ?? Infinity) <= endIndex ||
        log.epochRequests.some((at) => start < at && at <= endIndex),
      "a position beyond the log": index > sentIndex,
      "another user": user !== (this.#application?.user ?? user),
      "an eviction":
        (countWrites(endIndex) - countWrites(index)) * BYTES_PER_WRITE >= ledger.tableBytesMin,
      // One page of the sender's table can fill the receiver's, whose next write then evicts all of it.
      "an eviction after a snapshot": ledger.largerTableIndexes.some(
        (at) => index <= at && at <= endIndex,
      ),
    };
    const [cause] =
      Object.entries(causes).find(([, applies]) => applies) ??
      this.#fail("has expired without a cause");
    ledger.count(`expired by ${cause}`);
  }

  #count(attempt: Attempt): void {
    const { ledger, log } = this.#run;
    const { kind, user, sentMs, sentIndex } = attempt;
    ledger.count(kind);
    if (this.#end !== undefined && this.#end.index <= sentIndex)
      return ledger.count(`attempt after a ${this.#end.cause}`);
    const [application, first] = [this.#application, this.#firstResult];
    if (application === undefined || kind === "first attempt") return;
    const isRepeated = isSuccess(attempt) && application.index <= sentIndex;
    const cases = {
      "repeated response": isRepeated,
      "repeated response in a later term":
        isRepeated && log.statesAfter(sentIndex)[0]!.term > application.term,
      "repeated rejection": attempt.isRecorded && typeof first === "string",
      "copy before the commit": sentIndex < application.index && first !== undefined,
      "copy minutes late": sentMs - this.#write.attempts[0]!.sentMs > 2 * MINUTE_MS,
      "copy as another user": user !== application.user,
      "copy after a revocation": this.#isRevoked(attempt),
      "copy after a purge":
        typeof first === "object" && "responses" in first && this.#isPurged(first, attempt),
    };
    for (const [name, applies] of Object.entries(cases)) if (applies) ledger.count(name);
  }

  #fail(problem: string): never {
    throw new Violation(`write ${this.#write.number} ${problem}`);
  }
}

function listKvs({ responses }: TxnResponse): KeyValue[] {
  return responses.flatMap(({ responseRange, responsePut, responseDeleteRange, responseTxn }) =>
    responseTxn === undefined
      ? (responseRange?.kvs ?? responseDeleteRange?.prevKvs ?? responsePut?.prevKv ?? [])
      : listKvs(responseTxn),
  );
}
