/** Prepares signing requests, and sends them to a signer. */
import { readFile } from "node:fs/promises";
import { Certificates } from "@kvorum/proto";
import { toUtf8 } from "@kvorum/proto/text";
import type { CommandContext } from "../../command.ts";
import { badArguments, invalidInput } from "../../ctl-error.ts";
import { withOsError } from "../../io/os-error.ts";
import { withOffline } from "../../offline.ts";
import type { Session } from "../../session/session.ts";
import { callSigner, findSigners, noSignerError, readMemberPki } from "../shared/signers.ts";

const CSR_BLOCK = /-----BEGIN (?:NEW )?CERTIFICATE REQUEST-----([^-]+)-----END/;
const DER_SEQUENCE = 0x30;

export interface SigningRequest {
  readonly user: string;
  /** In DER. */
  readonly csr: Uint8Array;
  /** 0 for the signer's default. */
  readonly ttlSeconds: number;
}

export interface Issued {
  readonly certificate: string;
  readonly trustedCas: string;
  readonly expires: number;
}

export function createKey(user: string): Promise<{ privateKey: string; csr: Uint8Array }> {
  return withOffline((offline) => offline.createClientKey(user));
}

/** Returns the request in DER. The signer validates it. */
async function readCsr(path: string): Promise<Uint8Array> {
  const content = toUtf8(await withOsError("open", path, () => readFile(path)));
  const [, base64] = CSR_BLOCK.exec(content.toString("latin1")) ?? [];
  if (base64 !== undefined) return Buffer.from(base64, "base64");
  if (content[0] === DER_SEQUENCE) return content;
  const text = `${path} holds no certificate signing request; expected "BEGIN CERTIFICATE REQUEST" or DER`;
  throw invalidInput(text);
}

export function checkRequestFlags(flags: CommandContext["flags"]): void {
  for (const name of ["output-dir", "csr", "data-dir"]) {
    if (flags.changed(name) && flags.string(name) === "") {
      throw badArguments(`--${name} must not be empty`);
    }
  }
  if (flags.changed("ttl") && flags.number("ttl") < 1e9) {
    throw badArguments("--ttl must be at least one second");
  }
}

/** Generates a key unless `--csr` is given, in which case `privateKey` is empty. */
export async function prepareRequest(
  flags: CommandContext["flags"],
  commonName: string,
): Promise<Omit<SigningRequest, "user"> & { readonly privateKey: string }> {
  const { privateKey, csr } = flags.changed("csr")
    ? { privateKey: "", csr: await readCsr(flags.string("csr")) }
    : await createKey(commonName);
  return { privateKey, csr, ttlSeconds: Math.ceil(flags.number("ttl") / 1e9) };
}

export async function findSignerEndpoint(session: Session): Promise<string> {
  await session.checkWritable();
  const members = await readMemberPki(session);
  const [signer] = findSigners(members);
  if (signer === undefined) throw noSignerError(members);
  return signer.endpoint;
}

export function signAt(
  session: Session,
  endpoint: string,
  request: SigningRequest,
): Promise<Issued> {
  const { user, csr, ttlSeconds: ttl } = request;
  return callSigner(session, endpoint, Certificates.issue, { user, csr, ttl });
}
