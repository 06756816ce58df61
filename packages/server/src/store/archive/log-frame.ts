/**
 * A log object is a sequence of frames, so objects can be merged by concatenation, without a private key.
 *
 *   frame   := "KVL1"  headerLength:u32  payloadLength:u32  header:JSON  payload     (little-endian)
 *   payload := (index − first:varint  length:varint  request)*
 *
 * An encrypted payload is `nonce:12 ciphertext tag:16` in AES-256-GCM, with the header as associated data. The header
 * holds the data key, encrypted with age. Frames share a key because age costs milliseconds for each file, which would
 * dominate the replay of a day's frames.
 */
import { createCipheriv, createDecipheriv } from "node:crypto";
import { varintLength } from "@kvorum/proto";
import type { Random } from "../../base/env/env.ts";
import { readVarint, varintEnd, writeVarint } from "../../base/lib/varint.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import { BadObjectError, missingIdentityError } from "./archive-error.ts";
import { DecryptionError, type Decryptor, type Encryptor } from "../../base/age/cipher.ts";
import type { Moment } from "./layout.ts";
import type { Position } from "../state/checkpoint-position.ts";

export interface ArchivedEntry {
  readonly index: number;
  /** An encoded `InternalRaftRequest`. */
  readonly data: Uint8Array;
}

interface FrameRange extends Position, Moment {
  readonly first: number;
  /** The stamp of the entry before `first`, if the archiver knew it. */
  readonly previousStamp?: string | undefined;
  /** The longest time between two uploads while the cluster runs. */
  readonly idleMs?: number | undefined;
}

/** The entries from `first` to `index`. Those that do not affect a restore are omitted. */
export interface LogBatch extends FrameRange {
  readonly entries: readonly ArchivedEntry[];
}

interface FrameHeader extends FrameRange {
  readonly timeline: string;
  readonly release: string;
  /** The encrypted data key, in base64. */
  readonly key?: string;
}

interface DataKey {
  readonly secret: Uint8Array;
  readonly wrapped: string;
  framesLeft: number;
}

const MAGIC = Buffer.from("KVL1");
const PREFIX_BYTES = 12;
const ALGORITHM = "aes-256-gcm";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** About an hour under load. This limits what a key taken from a member's memory can decrypt. */
const FRAMES_PER_KEY = 8192;

export class FrameEncoder {
  readonly #random: Random;
  readonly #encryptor: Encryptor | undefined;
  #key: DataKey | undefined;

  constructor(random: Random, encryptor?: Encryptor) {
    this.#random = random;
    this.#encryptor = encryptor;
  }

  async encode(timeline: string, batch: LogBatch): Promise<Buffer> {
    const { first, index, revision, timeMs, runningMs, idleMs, stamp, previousStamp } = batch;
    const key = await this.#nextKey();
    const fields = { timeline, first, index, revision, timeMs, release: KVORUM_VERSION };
    const optional = { runningMs, idleMs, stamp, previousStamp, key: key?.wrapped };
    const header = Buffer.from(JSON.stringify({ ...fields, ...optional }));
    const plaintext = encodeEntries(batch);
    const payload = key === undefined ? [plaintext] : this.#encrypt(key, header, plaintext);
    const payloadBytes = payload.reduce((sum, part) => sum + part.length, 0);
    const prefix = Buffer.alloc(PREFIX_BYTES, MAGIC);
    prefix.writeUInt32LE(header.length, 4);
    prefix.writeUInt32LE(payloadBytes, 8);
    return Buffer.concat([prefix, header, ...payload]);
  }

  async #nextKey(): Promise<DataKey | undefined> {
    if (this.#encryptor === undefined) return undefined;
    if (this.#key === undefined || this.#key.framesLeft === 0) {
      const secret = this.#random.bytes(KEY_BYTES);
      const wrapped = Buffer.from(await this.#encryptor.encrypt(secret)).toString("base64");
      this.#key = { secret, wrapped, framesLeft: FRAMES_PER_KEY };
    }
    this.#key.framesLeft--;
    return this.#key;
  }

  #encrypt({ secret }: DataKey, header: Buffer, plaintext: Buffer): Uint8Array[] {
    const nonce = this.#random.bytes(NONCE_BYTES);
    const cipher = createCipheriv(ALGORITHM, secret, nonce).setAAD(header);
    return [nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()];
  }
}

export function encodeEntries({ first, entries }: Pick<LogBatch, "first" | "entries">): Buffer {
  let bytes = 0;
  for (const { index, data } of entries) {
    bytes += varintLength(index - first) + varintLength(data.length) + data.length;
  }
  const payload = Buffer.allocUnsafe(bytes);
  let offset = 0;
  for (const { index, data } of entries) {
    offset = writeVarint(payload, writeVarint(payload, offset, index - first), data.length);
    payload.set(data, offset);
    offset += data.length;
  }
  return payload;
}

/** A frame as it is stored, which can be examined without a key. */
export interface StoredFrame {
  readonly header: FrameHeader;
  readonly headerBytes: Buffer;
  readonly payload: Buffer;
  /** The size of the payload before encryption. */
  readonly plaintextBytes: number;
}

/** The object's digest must have been verified. The frames alias `object`. */
export function* splitFrames(name: string, object: Buffer): Generator<StoredFrame> {
  for (let offset = 0; offset < object.length;) {
    if (!MAGIC.equals(object.subarray(offset, offset + MAGIC.length))) {
      throw new BadObjectError(name, "has an unknown format; use a newer kvorumctl");
    }
    const payloadStart = offset + PREFIX_BYTES + object.readUInt32LE(offset + 4);
    const end = payloadStart + object.readUInt32LE(offset + 8);
    const headerBytes = object.subarray(offset + PREFIX_BYTES, payloadStart);
    const header = JSON.parse(headerBytes.toString()) as FrameHeader;
    const payload = object.subarray(payloadStart, end);
    const overhead = header.key === undefined ? 0 : NONCE_BYTES + TAG_BYTES;
    yield { header, headerBytes, payload, plaintextBytes: payload.length - overhead };
    offset = end;
  }
}

export interface DecodedFrame extends LogBatch {
  readonly timeline: string;
  /** The Kvorum release that applied the entries. */
  readonly release: string;
}

export class FrameDecoder {
  readonly #decryptor: Decryptor | undefined;
  #lastKey: Omit<DataKey, "framesLeft"> | undefined;

  constructor(decryptor?: Decryptor) {
    this.#decryptor = decryptor;
  }

  /** The object's digest must have been verified. The entries alias `object`. */
  async *decode(name: string, object: Buffer): AsyncGenerator<DecodedFrame> {
    for (const frame of splitFrames(name, object)) {
      const { headerBytes, payload: stored } = frame;
      const { key, ...header } = frame.header;
      const payload =
        key === undefined ? stored : decrypt(name, await this.#unwrap(key), headerBytes, stored);
      yield { ...header, entries: decodeEntries(header.first, payload) };
    }
  }

  async #unwrap(wrapped: string): Promise<Uint8Array> {
    if (this.#lastKey?.wrapped === wrapped) return this.#lastKey.secret;
    if (this.#decryptor === undefined) throw missingIdentityError([], { hasIdentity: false });
    try {
      const secret = await this.#decryptor.decrypt(Buffer.from(wrapped, "base64"));
      this.#lastKey = { wrapped, secret };
      return secret;
    } catch (error) {
      const isWrongKey = error instanceof DecryptionError && error.isWrongKey;
      throw isWrongKey ? missingIdentityError([], { hasIdentity: true }) : error;
    }
  }
}

function decrypt(name: string, secret: Uint8Array, header: Buffer, stored: Buffer): Buffer {
  try {
    const decipher = createDecipheriv(ALGORITHM, secret, stored.subarray(0, NONCE_BYTES));
    decipher.setAAD(header).setAuthTag(stored.subarray(-TAG_BYTES));
    const plaintext = decipher.update(stored.subarray(NONCE_BYTES, -TAG_BYTES));
    decipher.final();
    return plaintext;
  } catch (cause) {
    throw new BadObjectError(name, "is corrupt (it fails to decrypt)", { cause });
  }
}

function decodeEntries(first: number, payload: Buffer): ArchivedEntry[] {
  const entries: ArchivedEntry[] = [];
  for (let offset = 0; offset < payload.length;) {
    const index = first + readVarint(payload, offset);
    const length = readVarint(payload, varintEnd());
    offset = varintEnd() + length;
    entries.push({ index, data: payload.subarray(offset - length, offset) });
  }
  return entries;
}
