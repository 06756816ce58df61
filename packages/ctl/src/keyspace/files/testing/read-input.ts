import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { MemoryIo } from "../../../testing/memory-io.ts";
import type { InputFormat } from "../formats.ts";
import { type KeyFile, readKeyFile } from "../key-file.ts";
import type { LocatedRecord } from "../record.ts";

export type Input = string | Buffer | Generator<Buffer>;

export interface Flags {
  readonly format?: InputFormat | undefined;
  readonly prefix?: string;
  readonly chunkBytes?: number;
}

function* splitIntoChunks(input: Input, size: number): Generator<Buffer> {
  if (typeof input !== "string" && !Buffer.isBuffer(input)) return yield* input;
  const bytes = Buffer.from(input);
  for (let offset = 0; offset < bytes.length; offset += size) {
    yield bytes.subarray(offset, offset + size);
  }
}

export function readInput(
  input: Input,
  { format, prefix, chunkBytes = 65_536 }: Flags = {},
): Promise<KeyFile> {
  const io = Object.assign(new MemoryIo([]), {
    stdin: Readable.from(splitIntoChunks(input, chunkBytes)),
  });
  return readKeyFile("-", io, {
    format,
    prefix: prefix === undefined ? undefined : Buffer.from(prefix),
  });
}

export async function collectRecords(file: KeyFile): Promise<LocatedRecord[]> {
  const records: LocatedRecord[] = [];
  for await (const batch of file.records()) records.push(...batch);
  return records;
}

export async function assertKeys(
  input: Input,
  expected: Record<string, string>,
  flags?: Flags,
): Promise<void> {
  const records = await collectRecords(await readInput(input, flags));
  const pairs = records.map(({ key, value }) => [key.toString(), value.toString()]);
  assert.deepEqual(Object.fromEntries(pairs), expected);
}

/** Checks the keys and the warnings, which must not contain "secret". Without `warning`, there must be none. */
export async function assertRead(
  input: string,
  expected: Record<string, string>,
  warning: RegExp | undefined,
  flags?: Flags,
): Promise<void> {
  await assertKeys(input, expected, flags);
  const warnings = (await readInput(input, flags)).warnings.join("\n");
  assert.match(warnings, warning ?? /^$/, `${input}\n${warnings}`);
  assert.doesNotMatch(warnings, /secret/);
}

/** Also checks that the message is a single line and does not contain "secret", which tests use as a value. */
export async function assertRejected(input: Input, message: RegExp, flags?: Flags): Promise<void> {
  const isExpected = (error: unknown): boolean => {
    assert.ok(error instanceof CtlError, String(error));
    assert.match(error.message, message);
    assert.doesNotMatch(error.message, /secret|\n/);
    return error.exitCode === ExitCode.invalidInput;
  };
  await assert.rejects(readInput(input, flags), isExpected, `expected ${message}`);
}
