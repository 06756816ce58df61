/** Parses the recipients that `age -r` and `age -R` take, without loading the encryption library. */
import { hasPrivateKey } from "@kvorum/proto/text";
import { ValueError, quoteInput } from "../lib/value-error.ts";

const BECH32_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
const BECH32_GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];
const CHECKSUM_LENGTH = 6;
/** The key size for each prefix: X25519, its post-quantum hybrid, and the two types for keys in hardware. */
const KEY_BYTES = new Map([
  ["age", 32],
  ["age1pq", 1216],
  ["age1tag", 33],
  ["age1tagpq", 1249],
]);
const ED25519_BYTES = 32;
const RSA_BYTES_MIN = 256;
const SSH_KEY = /^((?:ssh|ecdsa|sk)-\S+)\s+(AAAA\S*)/;
const SHOWN_LENGTH = 16;
const REMEDY =
  "use the public key (age1...) that `age-keygen -y KEYFILE` prints, or an SSH public key";

/**
 * Each text is a comma-separated list or the contents of a recipients file. Returns the keys sorted, without comments and
 * duplicates. With `warn`, it skips SSH keys of unsupported types beside usable keys, as age does.
 */
export function parseRecipients(
  texts: readonly string[],
  warn?: (message: string) => void,
): string[] {
  const recipients = texts.flatMap((text) => {
    if (hasPrivateKey(text)) {
      throw new ValueError(`a recipient is a secret key, which members must not hold; ${REMEDY}`);
    }
    const entries = text.split(/[\r\n]+/).flatMap(splitLine);
    if (entries.length === 0) throw new ValueError(`the value holds no recipient; ${REMEDY}`);
    const parsed = entries.map((entry) =>
      SSH_KEY.test(entry) ? parseSshKey(entry) : parseAgeKey(entry),
    );
    const keys = parsed.filter((key) => typeof key === "string");
    for (const { unsupported } of parsed.filter((key) => typeof key !== "string")) {
      const problem = `age cannot encrypt to ${unsupported}`;
      if (warn === undefined || keys.length === 0) {
        throw new ValueError(`${problem}; use an Ed25519 key, or one from age-keygen`);
      }
      warn(`${problem}, so that key is ignored`);
    }
    return keys;
  });
  return [...new Set(recipients)].sort();
}

/** Also requires a key whose identity Kvorum can use, because the age program cannot decrypt an archive in its place. */
export function parseArchiveRecipients(
  texts: readonly string[],
  warn?: (message: string) => void,
): string[] {
  const recipients = parseRecipients(texts, warn);
  if (recipients.length === 0 || !recipients.every(isHardwareKey)) return recipients;
  throw new ValueError(
    "a restore would need an age plugin, which Kvorum does not run; add a key from age-keygen, and encrypt its file to the hardware key",
  );
}

const isHardwareKey = (recipient: string): boolean => /^age1tag(?:pq)?1/.test(recipient);

/** A comma within the comment of an SSH key separates only if another key follows. */
function splitLine(line: string): string[] {
  const entries: string[] = [];
  for (const part of line.trim() === "" ? [] : line.split(",").map((text) => text.trim())) {
    if (part.startsWith("#")) break;
    const followsComment = /^\S+\s+AAAA\S*\s/.test(entries.at(-1) ?? "");
    if (!followsComment || part.startsWith("age1") || SSH_KEY.test(part)) entries.push(part);
  }
  return entries;
}

const abbreviate = (text: string): string =>
  quoteInput(text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}...` : text);

export function invalidRecipientError(text: string): ValueError {
  return new ValueError(`the recipient ${abbreviate(text)} is mistyped or incomplete; ${REMEDY}`);
}

function parseSshKey(text: string): string | { readonly unsupported: string } {
  const [key = "", type = "", base64 = ""] = SSH_KEY.exec(text) ?? [];
  // A second key would pass for a comment, and its owner could decrypt nothing.
  if (/\s(?:age1\w{58}|ssh-\S+\s+AAAA)/.test(text.slice(key.length))) {
    throw new ValueError("two recipients share a line; separate them with a comma or a line break");
  }
  const wire = Buffer.from(base64, "base64");
  const [name, ...fields] = splitWireFields(wire);
  if (name?.toString() !== type || wire.toString("base64") !== base64)
    throw invalidRecipientError(text);
  if (type === "ssh-ed25519") {
    if (fields.length !== 1 || fields[0]?.length !== ED25519_BYTES)
      throw invalidRecipientError(text);
  } else if (type === "ssh-rsa") {
    const [, modulus, extra] = fields;
    if (modulus === undefined || extra !== undefined) throw invalidRecipientError(text);
    const bytes = modulus.length - (modulus[0] === 0 ? 1 : 0);
    if (bytes < RSA_BYTES_MIN) return { unsupported: "an RSA key of fewer than 2048 bits" };
  } else {
    return { unsupported: `an SSH key of type ${quoteInput(type)}` };
  }
  return `${type} ${base64}`;
}

/** Returns the length-prefixed strings of RFC 4251, up to the first that is incomplete. */
function splitWireFields(wire: Buffer): Buffer[] {
  const fields: Buffer[] = [];
  for (let start = 4; start <= wire.length;) {
    const end = start + wire.readUInt32BE(start - 4);
    if (end <= wire.length) fields.push(wire.subarray(start, end));
    start = end + 4;
  }
  return fields;
}

function parseAgeKey(text: string): string {
  // Other text is not quoted, because it may be part of a secret key.
  if (!text.startsWith("age1")) {
    const remedy = /^[./~]|\.\w+$/.test(text)
      ? 'for a file, give its contents: "$(cat FILE)"'
      : REMEDY;
    throw new ValueError(`a recipient is not an age public key; ${remedy}`);
  }
  const separator = text.lastIndexOf("1");
  const prefix = text.slice(0, separator);
  const words = Array.from(text.slice(separator + 1), (letter) => BECH32_ALPHABET.indexOf(letter));
  if (words.includes(-1) || !hasValidChecksum(prefix, words)) throw invalidRecipientError(text);
  const keyBytes = KEY_BYTES.get(prefix);
  if (keyBytes === undefined) {
    throw new ValueError(
      `the recipient ${abbreviate(text)} needs an age plugin, which members do not run; ` +
        "use a key from age-keygen, and encrypt its file to this recipient",
    );
  }
  if (words.length !== Math.ceil((keyBytes * 8) / 5) + CHECKSUM_LENGTH)
    throw invalidRecipientError(text);
  return text;
}

/** The Bech32 checksum of BIP 173. */
function hasValidChecksum(prefix: string, words: readonly number[]): boolean {
  const codes = [...Buffer.from(prefix)];
  const values = [
    ...codes.map((code) => code >> 5),
    0,
    ...codes.map((code) => code & 31),
    ...words,
  ];
  let checksum = 1;
  for (const value of values) {
    const top = checksum >> 25;
    checksum = ((checksum & 0x1ffffff) << 5) ^ value;
    for (const [bit, term] of BECH32_GENERATOR.entries()) if ((top >> bit) & 1) checksum ^= term;
  }
  return checksum === 1;
}
