/** Records the writes with IDs of a run as their clients saw them, and counts the cases that the run covered. */
import type { Response, WriteRequest } from "./write-requests.ts";

export interface Position {
  readonly epoch: bigint;
  readonly index: number;
}

export interface Attempt {
  readonly kind: "first attempt" | "resend" | "hedge" | "late copy";
  readonly user: string;
  readonly sentMs: number;
  /** The length of the committed log when the attempt was sent, and when it ended. */
  readonly sentIndex: number;
  endIndex: number;
  /** Undefined while the member has not responded. */
  result: Response | Error | undefined;
  /** True if the member has declared its error the result of all attempts. */
  isRecorded: boolean;
}

export interface Write {
  /** Unique, and part of the request, so that the checks find its entries without reading their marks. */
  readonly number: number;
  readonly id: string;
  readonly user: string;
  readonly request: WriteRequest;
  readonly attempts: Attempt[];
}

/** A member's epoch at one of its applied indexes. */
export interface EpochSample {
  readonly name: string;
  readonly epoch: bigint | undefined;
  readonly index: number;
}

/** Takes a position or a whole ID. */
export function parsePosition(text: string): Position {
  const [epoch, index] = text
    .split(".")
    .slice(0, 2)
    .map((part) => BigInt(`0x${part}`));
  return { epoch: epoch!, index: Number(index) };
}

export class WriteLedger {
  readonly writes: Write[] = [];
  readonly samples: EpochSample[] = [];
  readonly counts = new Map<string, number>();
  /** The size of the smallest result table. */
  tableBytesMin = Infinity;
  /** The length of the committed log whenever a member applied a snapshot that may hold a larger table than its own. */
  readonly largerTableIndexes: number[] = [];
  writesBeforeRescue = 0;

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  /** Keeps only the writes themselves, because a rescue can discard the log to which the rest refers. */
  onRescue(): void {
    this.count("rescue");
    this.writesBeforeRescue = this.writes.length;
    this.samples.length = 0;
    this.largerTableIndexes.length = 0;
    for (const { attempts } of this.writes) attempts.length = 0;
  }
}
