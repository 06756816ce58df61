/** Validates age public keys without loading the encryption library. */
import { ValueError, quoteInput } from "../../lib/value-error.ts";

const BECH32_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
const BECH32_GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];
const CHECKSUM_LENGTH = 6;
/** The key size for each prefix: X25519, and the post-quantum hybrid of `age-keygen -pq`. */
const KEY_BYTES = new Map([
  ["age", 32],
  ["age1pq", 1216],
]);
const SHOWN_LENGTH = 16;
const REMEDY = "use the public key (age1...) that `age-keygen -y KEYFILE` prints";

/** Returns the keys sorted and without duplicates. */
export function parseRecipients(texts: readonly string[]): string[] {
  return [...new Set(texts.map((text) => parseRecipient(text.trim())))].sort();
}

function parseRecipient(text: string): string {
  if (/SECRET-KEY|PRIVATE KEY/i.test(text)) {
    throw new ValueError(`a recipient is a secret key, which members must not hold; ${REMEDY}`);
  }
  // Other text is not quoted, because it may be part of a secret key.
  if (!text.startsWith("age1")) {
    throw new ValueError(`a recipient is not an age public key; ${REMEDY}`);
  }
  const separator = text.lastIndexOf("1");
  const prefix = text.slice(0, separator);
  const words = Array.from(text.slice(separator + 1), (letter) => BECH32_ALPHABET.indexOf(letter));
  const shown = quoteInput(text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}...` : text);
  if (words.includes(-1) || !hasValidChecksum(prefix, words)) {
    throw new ValueError(`the recipient ${shown} is mistyped or incomplete; ${REMEDY}`);
  }
  const keyBytes = KEY_BYTES.get(prefix);
  if (keyBytes === undefined || words.length !== Math.ceil((keyBytes * 8) / 5) + CHECKSUM_LENGTH) {
    throw new ValueError(`the recipient ${shown} has an unsupported key type; ${REMEDY}`);
  }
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
