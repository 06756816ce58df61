/** Reads a member's certificates, trusted CAs and CA keys, and selects the CA that signs for each side. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { shellQuote } from "@kvorum/proto/text";
import { isAgeFile } from "../../base/age/age-armor.ts";
import type { TlsSettings } from "../../config/tls-settings.ts";
import type { Env } from "../../base/env/env.ts";
import { readFile } from "../../base/env/file-io.ts";
import { sharedPermissions } from "../../base/env/private-directory.ts";
import { getPurpose, getRestoreTime } from "../../base/lib/certificate-purpose.ts";
import { toError } from "../../base/lib/error-code.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { CertificateError } from "../../transport/tls/certificate-error.ts";
import { readChain, readConfiguredFile } from "../../transport/tls/certificate-files.ts";
import { SigningCa } from "../../transport/tls/signing-ca.ts";
import {
  findIssuer,
  includesCertificate,
  notAfterMs,
  parseCertificates,
  uniqueCertificates,
  tryParseKeys,
} from "./certificates.ts";
import {
  CA_KEY_FILE,
  ManagedFiles,
  type Side,
  type SideFile,
  sideFileName,
  SIDES,
  STATE_FILE,
} from "./managed-files.ts";
import { EMPTY_STATE, type PkiState, type Rotation, toState } from "./state.ts";

const OTHERS_MODE_BITS = 0o007;

type SidePaths = Pick<TlsSettings, "certFile" | "keyFile" | "dialCertFile" | "trustedCaFile">;

export interface KeystoreSource {
  readonly paths: Readonly<Record<Side, SidePaths>>;
  /** The CA key files that the operator configured. */
  readonly caKeyFiles: readonly string[];
  /** Returns the PEM keys in one of these files that is encrypted or a CA backup. */
  readonly decodeKeys?: (path: string, file: Buffer) => Promise<string>;
  readonly files: ManagedFiles;
}

export interface SideCertificates {
  /** The certificate that the member serves, followed by its intermediates. Empty without one. */
  readonly chain: readonly X509Certificate[];
  readonly trusted: readonly X509Certificate[];
  /** True if the certificate and its key are managed files. */
  readonly isReplaceable: boolean;
}

type KeystoreContents = Pick<
  Keystore,
  "sides" | "cas" | "ownKeys" | "state" | "isManaged" | "keyError" | "obsoleteKeyError"
>;

/** An immutable view of the files at one time. */
export class Keystore {
  readonly sides: Readonly<Record<Side, SideCertificates>>;
  /** The trusted CAs whose key the member holds. */
  readonly cas: readonly SigningCa[];
  /** The CA keys in the data directory, whether or not their CA is trusted. */
  readonly ownKeys: readonly KeyObject[];
  readonly state: PkiState;
  /** True if every configured certificate, key and CA file is managed. */
  readonly isManaged: boolean;
  /** Why a key file that the operator configured is unusable. */
  readonly keyError: string | undefined;
  /** Like `keyError`, after the cluster has rotated its CA. The file is then expected to be outdated or gone. */
  readonly obsoleteKeyError: string | undefined;
  /** The CAs that either side trusts. */
  readonly trusted: readonly X509Certificate[];
  /** The latest rotation, unless the operator has since replaced its CA by hand. */
  readonly rotation: (Rotation & { readonly certificate: X509Certificate }) | undefined;

  constructor(contents: KeystoreContents) {
    this.sides = contents.sides;
    this.cas = contents.cas;
    this.ownKeys = contents.ownKeys;
    this.state = contents.state;
    this.isManaged = contents.isManaged;
    this.keyError = contents.keyError;
    this.obsoleteKeyError = contents.obsoleteKeyError;
    this.trusted = allTrusted(contents.sides);
    const { rotation } = contents.state;
    const [certificate] = parseCertificates(rotation?.ca ?? "");
    const isTrusted = certificate !== undefined && includesCertificate(this.trusted, certificate);
    this.rotation = rotation !== undefined && isTrusted ? { ...rotation, certificate } : undefined;
  }

  /** True if the member can sign for both sides. */
  get isSigner(): boolean {
    return SIDES.every((side) => this.signingCa(side) !== undefined);
  }

  /** The time of the restore that created this cluster with an existing CA. Every member certificate repeats it. */
  get restoredMs(): number | undefined {
    return getRestoreTime(this.sides.peer.chain[0]);
  }

  get isRotating(): boolean {
    return this.rotation !== undefined && this.rotation.phase !== "complete";
  }

  /** Returns the CA whose certificates `side` accepts. A side that verifies no certificates accepts any. */
  signingCa(side: Side): SigningCa | undefined {
    const { trusted } = this.sides[side];
    const usable = this.cas.filter(({ certificate }) => {
      return trusted.length === 0 || includesCertificate(trusted, certificate);
    });
    if (this.rotation === undefined || !this.isRotating) return usable[0];
    const { certificate, phase } = this.rotation;
    // The new CA signs only once every member trusts it, and the old ones never do after that.
    return usable.find(
      (ca) => ca.certificate.raw.equals(certificate.raw) !== (phase === "distributing"),
    );
  }

  /** Returns the keystore that the member would have with only these CA keys. */
  withKeys(keys: readonly KeyObject[], env: KeystoreEnv): Keystore {
    const { sides, state, isManaged, trusted } = this;
    const cas = matchCas(keys, { trusted, pool: trusted }, env);
    const errors = { keyError: undefined, obsoleteKeyError: undefined };
    return new Keystore({ sides, state, isManaged, cas, ownKeys: keys, ...errors });
  }

  heldCa(certificate: X509Certificate): SigningCa | undefined {
    return this.cas.find((ca) => ca.certificate.raw.equals(certificate.raw));
  }

  /** Returns the trusted CA that issued the certificate of `side`. */
  issuer(side: Side): X509Certificate | undefined {
    return findIssuer(this.sides[side].chain, this.trusted);
  }

  /** Reports whether signers renew the certificate of `side`. They reach the member only over peer mTLS. */
  renews(side: Side): boolean {
    const { chain, isReplaceable } = this.sides[side];
    const hasPeerMtls = this.sides.peer.trusted.length > 0;
    return hasPeerMtls && isReplaceable && getPurpose(chain[0])?.kind === "member";
  }

  /** The CAs that a client needs in order to verify the members. */
  get clientTrust(): X509Certificate[] {
    const { client, peer } = this.sides;
    const issuer = this.issuer("client");
    const trusted = client.trusted.length > 0 ? client.trusted : peer.trusted;
    return uniqueCertificates([...(issuer === undefined ? [] : [issuer]), ...trusted]);
  }
}

function allTrusted(sides: KeystoreContents["sides"]): X509Certificate[] {
  return uniqueCertificates([...sides.client.trusted, ...sides.peer.trusted]);
}

type KeystoreEnv = Pick<Env, "clock" | "fs" | "random">;

/** A CA key file: its contents, or why it cannot be used. */
type KeyFile = { readonly path: string } & (
  | { readonly pem: string }
  | { readonly error: string; readonly isUndecoded?: boolean }
);

/** The files, unparsed. */
interface FileTexts {
  readonly sides: Readonly<Record<Side, { readonly chain: string; readonly trusted: string }>>;
  readonly operatorKeys: readonly KeyFile[];
  readonly ownKeys: string;
  readonly state: string;
}

/** The files that each keystore was parsed from. */
const SOURCE_TEXTS = new WeakMap<Keystore, FileTexts>();

/**
 * Rejects if a certificate file is unreadable. An unusable CA key is reported in `keyError` instead. Returns `previous`
 * if no file has changed, because parsing blocks the event loop for milliseconds.
 */
export async function readKeystore(
  source: KeystoreSource,
  env: KeystoreEnv,
  previous?: Keystore,
): Promise<Keystore> {
  const texts = await readTexts(source, env);
  if (previous !== undefined && isDeepStrictEqual(texts, SOURCE_TEXTS.get(previous))) {
    return previous;
  }
  const keystore = parseKeystore(texts, source, env);
  SOURCE_TEXTS.set(keystore, texts);
  return keystore;
}

/** Reads only the managed files of a data directory, without its member's configuration. The member may be running. */
export async function readManagedKeystore(dataDir: string, env: KeystoreEnv): Promise<Keystore> {
  const files = new ManagedFiles(env.fs, dataDir);
  const existing = async (side: Side, file: SideFile): Promise<string> =>
    (await files.read(sideFileName(side, file))) === "" ? "" : files.path(sideFileName(side, file));
  const findPaths = async (side: Side): Promise<SidePaths> => ({
    certFile: await existing(side, "cert-file"),
    keyFile: await existing(side, "key-file"),
    dialCertFile: "",
    trustedCaFile: await existing(side, "trusted-ca-file"),
  });
  const paths = { client: await findPaths("client"), peer: await findPaths("peer") };
  return readKeystore({ paths, caKeyFiles: [], files }, env);
}

async function readTexts(
  { paths, caKeyFiles, decodeKeys, files }: KeystoreSource,
  { fs }: KeystoreEnv,
): Promise<FileTexts> {
  const read = async (path: string): Promise<string> =>
    (await readConfiguredFile(fs, path))?.toString("latin1") ?? "";
  const readSide = async (side: Side) => ({
    chain: await read(paths[side].certFile),
    trusted: await read(paths[side].trustedCaFile),
  });
  const readKeyFile = async (path: string): Promise<KeyFile> => {
    try {
      const text = await read(path);
      const file = Buffer.from(await readFile(fs, path));
      const isEncrypted = isAgeFile(file);
      const isEncoded = isEncrypted || text.trimStart().startsWith("{");
      const pem = isEncoded && decodeKeys !== undefined ? await decodeKeys(path, file) : text;
      const isPrivate = (sharedPermissions(await fs.stat(path)) & OTHERS_MODE_BITS) === 0;
      if (isEncrypted || isPrivate) return { path, pem };
      return {
        path,
        error: `${readableKeyMessage(path)} (for a Kubernetes secret, set defaultMode: 0400)`,
      };
    } catch (error) {
      return { path, error: toError(error).message, isUndecoded: error instanceof ValueError };
    }
  };
  const operatorFiles = caKeyFiles.filter((path) => !files.isAt(CA_KEY_FILE, path));
  return {
    sides: { client: await readSide("client"), peer: await readSide("peer") },
    operatorKeys: await Promise.all(operatorFiles.map(readKeyFile)),
    ownKeys: await files.read(CA_KEY_FILE),
    state: await files.read(STATE_FILE),
  };
}

function parseKeystore(
  texts: FileTexts,
  { paths, files }: KeystoreSource,
  env: KeystoreEnv,
): Keystore {
  const isAt = (side: Side, file: SideFile, path: string): boolean =>
    files.isAt(sideFileName(side, file), path);
  const parseSide = (side: Side): SideCertificates => {
    const { certFile, keyFile, dialCertFile } = paths[side];
    return {
      chain: readChain(Buffer.from(texts.sides[side].chain, "latin1")),
      trusted: readChain(Buffer.from(texts.sides[side].trusted, "latin1")),
      isReplaceable:
        dialCertFile === "" && isAt(side, "cert-file", certFile) && isAt(side, "key-file", keyFile),
    };
  };
  const sides = { client: parseSide("client"), peer: parseSide("peer") };
  const trusted = allTrusted(sides);
  const cas: SigningCa[] = [];
  const state = parseState(texts.state);
  const crossChain = state.rotation?.phase === "complete" ? "" : (state.rotation?.crossChain ?? "");
  const known = { trusted, pool: [...trusted, ...parseCertificates(crossChain)] };
  const isManaged = SIDES.every((side) => {
    const { certFile, trustedCaFile } = paths[side];
    const hasOwnTrust = trustedCaFile === "" || isAt(side, "trusted-ca-file", trustedCaFile);
    return hasOwnTrust && (certFile === "" || sides[side].isReplaceable);
  });
  let keyError: string | undefined;
  let obsoleteKeyError: string | undefined;
  let ownKeys: KeyObject[] = [];
  for (const keyFile of texts.operatorKeys) {
    try {
      cas.push(...parseOperatorCas(keyFile, known, env));
    } catch (error) {
      // A file that was not decrypted may well hold the current key.
      const isUndecoded = "error" in keyFile && keyFile.isUndecoded === true;
      if (isManaged && state.rotation !== undefined && !isUndecoded)
        obsoleteKeyError ??= toError(error).message;
      else keyError ??= toError(error).message;
    }
  }
  try {
    if (texts.ownKeys !== "") ownKeys = readKeys(texts.ownKeys, files.path(CA_KEY_FILE));
    // A key that matches no CA is left over from a rotation by hand, and is harmless.
    cas.push(...matchCas(ownKeys, known, env));
  } catch (error) {
    keyError ??= toError(error).message;
  }
  return new Keystore({ sides, cas, ownKeys, state, isManaged, keyError, obsoleteKeyError });
}

/** A corrupt state reads as empty: the next exchange with a peer restores it. */
function parseState(text: string): PkiState {
  try {
    const state = toState(JSON.parse(text));
    parseCertificates(
      `${state.rotation?.ca}${state.rotation?.retiring}${state.rotation?.crossChain}`,
    );
    return state;
  } catch {
    return EMPTY_STATE;
  }
}

function readKeys(pem: string, path: string): KeyObject[] {
  const keys = tryParseKeys(pem);
  if (keys.length > 0) return keys;
  throw new CertificateError(`${path} does not contain an unencrypted private key in PEM format`);
}

interface KnownCas {
  readonly trusted: readonly X509Certificate[];
  /** Adds the cross certificates, through which a retiring CA's name constraints still apply. */
  readonly pool: readonly X509Certificate[];
}

/** A CA certificate may have been reissued for the same key, so the one that expires last is used. */
function matchCas(
  keys: readonly KeyObject[],
  { trusted, pool }: KnownCas,
  env: KeystoreEnv,
): SigningCa[] {
  const latestFirst = trusted.toSorted((a, b) => notAfterMs(b) - notAfterMs(a));
  return keys.flatMap((key) => {
    const certificate = latestFirst.find((ca) => ca.checkPrivateKey(key));
    return certificate === undefined ? [] : [new SigningCa(certificate, key, env, pool)];
  });
}

function parseOperatorCas(file: KeyFile, known: KnownCas, env: KeystoreEnv): SigningCa[] {
  if ("error" in file) throw new CertificateError(file.error);
  const { path, pem } = file;
  const cas = matchCas(readKeys(pem, path), known, env);
  if (cas.length > 0) return cas;
  throw new CertificateError(
    `${path} is not the key of a CA in --trusted-ca-file or --peer-trusted-ca-file`,
  );
}

export function readableKeyMessage(path: string): string {
  return `other users can read the CA key ${path}: run chmod 600 ${shellQuote(path)}`;
}
