/** Encryption in the age format. The library is loaded on the first call. */
import type { Decrypter } from "age-encryption";
import { ValueError } from "../../lib/value-error.ts";
import { copySlices, encryptInThread } from "./age-stream.ts";
import { DecryptionError, type Decryptor, type Encryptor } from "./cipher.ts";
import { parseRecipients } from "./recipients.ts";

const IDENTITY_REMEDY = "use the file that age-keygen wrote";

export async function createEncryptor(texts: readonly string[]): Promise<Encryptor> {
  const recipients = parseRecipients(texts);
  if (recipients.length === 0) throw new ValueError("encryption needs at least one recipient");
  const { Encrypter } = await import("age-encryption");
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return {
    recipients,
    encrypt: (data) => encrypter.encrypt(data),
    encryptStream: (chunks) => encryptInThread(recipients, chunks),
  };
}

/** Takes the content of an identity file. Errors never quote it, and have no cause that might. */
export async function createDecryptor(identityFileText: string): Promise<Decryptor> {
  if (/^\s*(?:age-encryption\.org\/|-----BEGIN AGE ENCRYPTED)/.test(identityFileText)) {
    throw new ValueError("the identity file is encrypted; decrypt it with `age -d` first");
  }
  const { Decrypter, identityToRecipient } = await import("age-encryption");
  const decrypter = new Decrypter();
  const recipients = new Set<string>();
  for (const [index, rawLine] of identityFileText.split("\n").entries()) {
    // This also removes a byte order mark and a carriage return.
    const line = rawLine.trim();
    if (line === "" || line.startsWith("#")) continue;
    try {
      decrypter.addIdentity(line);
      recipients.add(await identityToRecipient(line));
    } catch {
      const problem = line.startsWith("age1")
        ? "is a public key, which cannot decrypt"
        : "is not a valid age secret key (AGE-SECRET-KEY-1...)";
      throw new ValueError(`line ${index + 1} of the identity file ${problem}; ${IDENTITY_REMEDY}`);
    }
  }
  if (recipients.size === 0) {
    throw new ValueError(`the identity file contains no secret key; ${IDENTITY_REMEDY}`);
  }
  return {
    recipients: [...recipients].sort(),
    decrypt: (data) =>
      decrypter.decrypt(data).catch((error: unknown) => Promise.reject(decryptionError(error))),
    decryptStream: (chunks) => decryptStream(decrypter, chunks),
  };
}

async function* decryptStream(
  decrypter: Decrypter,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const input = copySlices(chunks);
  let inputFailure: { error: unknown } | undefined;
  const ciphertext = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const next = await input.next().catch((error: unknown) => {
        inputFailure = { error };
        throw error;
      });
      if (next.done === true) controller.close();
      else controller.enqueue(next.value);
    },
  });
  try {
    const reader = (await decrypter.decrypt(ciphertext)).getReader();
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } catch (error) {
    throw inputFailure === undefined ? decryptionError(error) : inputFailure.error;
  } finally {
    await input.return();
  }
}

/** The library's errors have no codes. */
function decryptionError(cause: unknown): DecryptionError {
  const isWrongKey = cause instanceof Error && cause.message.startsWith("no identity matched");
  return new DecryptionError(isWrongKey, { cause });
}
