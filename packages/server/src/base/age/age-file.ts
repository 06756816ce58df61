/** Decrypts a file that an operator names: binary or armored, and encrypted to keys or with a passphrase. */
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { hasPrivateKey } from "@kvorum/proto/text";
import { type AskPassphrase, askPassphrase } from "../env/ask-passphrase.ts";
import { getProcessStdin } from "../env/process-stdin.ts";
import { errorCode } from "../lib/error-code.ts";
import { ValueError } from "../lib/value-error.ts";
import { AGE_HEAD_BYTES, isAgeFile, isArmored, removeArmor } from "./age-armor.ts";
import { copySlices } from "./age-stream.ts";
import { createPassphraseDecryptor } from "./age.ts";
import { DecryptionError, type Decryptor } from "./cipher.ts";

const PASSPHRASE_HEADER = /^.*\n-> scrypt /;
/** Keeps a snapshot that was given to the wrong flag from filling the memory. */
const KEY_FILE_BYTES_MAX = 64 * 1024 * 1024;

export interface DecryptOptions {
  /** Names the file in errors and in the prompt. */
  readonly name: string;
  /** Called only for a file that is encrypted to keys. */
  readonly getDecryptor: () => Promise<Decryptor | undefined>;
  /** The flag that takes the identities, by default `identity`. */
  readonly flag?: string;
  readonly ask?: AskPassphrase | undefined;
}

export interface PeekedStream {
  /** At least `headBytes`, unless the stream is shorter. */
  readonly head: Buffer;
  /** All bytes, including those of `head`. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

export async function peekStream(
  source: AsyncIterable<Uint8Array>,
  headBytes: number = AGE_HEAD_BYTES,
): Promise<PeekedStream> {
  const rest = copySlices(source);
  const first: Uint8Array[] = [];
  for (let bytes = 0; bytes < headBytes;) {
    const { value } = await rest.next();
    if (value === undefined) break;
    first.push(value);
    bytes += value.length;
  }
  const head = Buffer.concat(first);
  async function* replay(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* rest;
  }
  return { head, chunks: replay() };
}

/** Passes a file that is not encrypted through. Throws `ValueError`, or an error of `source`, which the caller closes. */
export async function* decryptFile(
  source: AsyncIterable<Uint8Array>,
  options: DecryptOptions,
): AsyncGenerator<Uint8Array> {
  const { name, flag = "identity" } = options;
  const raw = await peekStream(source);
  if (!isAgeFile(raw.head)) return yield* raw.chunks;
  let hasPassphrase = false;
  try {
    const { head, chunks } = isArmored(raw.head) ? await peekStream(removeArmor(raw.chunks)) : raw;
    hasPassphrase = PASSPHRASE_HEADER.test(head.toString("latin1", 0, AGE_HEAD_BYTES));
    const decryptor = await (hasPassphrase ? askForDecryptor(options) : options.getDecryptor());
    if (decryptor === undefined) {
      throw new ValueError(`${name} is encrypted: name the age key file with --${flag}`);
    }
    yield* decryptor.decryptStream(chunks);
  } catch (error) {
    if (!(error instanceof DecryptionError)) throw error;
    if (!error.isWrongKey) {
      throw new ValueError(`${name} is truncated, corrupt or in another format: use another file`);
    }
    if (hasPassphrase) throw wrongPassphraseError(name);
    throw new ValueError(
      `--${flag} holds no key that decrypts ${name}: use the key file of one of its recipients`,
    );
  }
}

export function decryptBytes(bytes: Uint8Array, options: DecryptOptions): Promise<Buffer> {
  return buffer(decryptFile(Readable.from([bytes]), options));
}

async function askForDecryptor({ name, ask = askPassphrase }: DecryptOptions): Promise<Decryptor> {
  const passphrase = await ask(name);
  if (passphrase !== undefined) return createPassphraseDecryptor(passphrase);
  throw new ValueError(
    `${name} needs a passphrase: run the command on a terminal, or give it the output of \`age -d\` instead`,
  );
}

export function wrongPassphraseError(name: string): ValueError {
  return new ValueError(`the passphrase for ${name} is incorrect: run the command again`);
}

export const inputName = (path: string): string => (path === "-" ? "stdin" : path);

export const isStdinPath = (path: string): boolean => path === "-" || path === "/dev/stdin";

/** Also reads pipes and stdin, so that a secret need not be stored on the host. `label` names the option in errors. */
export async function readKeyFile(
  label: string,
  path: string,
  getStdin: () => AsyncIterable<Uint8Array> = getProcessStdin,
): Promise<Buffer> {
  if (path === "") throw new ValueError(`${label} is empty; give it a value or omit it`);
  if (hasPrivateKey(path)) throw keyAsPathError(label);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  try {
    const stream: AsyncIterable<Uint8Array> = isStdinPath(path)
      ? getStdin()
      : createReadStream(path);
    for await (const chunk of stream) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > KEY_FILE_BYTES_MAX) break;
    }
  } catch (error) {
    const code = errorCode(error);
    const problem = code === "ENOENT" ? "does not exist" : `cannot be read (${code})`;
    throw new ValueError(`${label} ${path} ${problem}: check the path`, { cause: error });
  }
  if (bytes <= KEY_FILE_BYTES_MAX) return Buffer.concat(chunks);
  throw new ValueError(`${inputName(path)} is too large for ${label}: check the path`);
}

export function keyAsPathError(label: string): ValueError {
  return new ValueError(`${label} takes a file name, not a key; to pipe the key in, pass -`);
}
