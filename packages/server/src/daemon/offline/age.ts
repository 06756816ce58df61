/** Files and keys in the age format. The library is loaded on the first use. */
import type { Decryptor } from "../../base/age/cipher.ts";

export { parseRecipients } from "../../base/age/recipients.ts";

export interface EncryptedInput {
  readonly name: string;
  /** Resolves to the result of `readIdentityFiles`. Called only for a file that is encrypted to keys. */
  readonly getIdentities: () => Promise<string | undefined>;
}

/** Returns the keys in the files, and asks for their passphrases on the terminal. */
export async function readIdentityFiles(
  paths: readonly string[],
  getStdin: () => AsyncIterable<Uint8Array>,
): Promise<string | undefined> {
  const identities = await import("../../base/age/age-identities.ts");
  return identities.readIdentityFiles(paths.join("\n"), { getStdin });
}

/** Reads a small file, a pipe, or stdin for "-". `label` names the option in errors. */
export async function readKeyFile(
  label: string,
  path: string,
  getStdin: () => AsyncIterable<Uint8Array>,
): Promise<Buffer> {
  return (await import("../../base/age/age-file.ts")).readKeyFile(label, path, getStdin);
}

/** Passes a file that is not encrypted through. */
export async function* decryptFile(
  chunks: AsyncIterable<Uint8Array>,
  { name, getIdentities }: EncryptedInput,
): AsyncGenerator<Uint8Array> {
  const getDecryptor = async () => toDecryptor(await getIdentities());
  yield* (await import("../../base/age/age-file.ts")).decryptFile(chunks, { name, getDecryptor });
}

export async function toDecryptor(identities: string | undefined): Promise<Decryptor | undefined> {
  if (identities === undefined) return undefined;
  return (await import("../../base/age/age.ts")).createDecryptor(identities);
}

export async function addArmor(file: Uint8Array): Promise<Uint8Array> {
  return Buffer.from((await import("age-encryption")).armor.encode(file));
}
