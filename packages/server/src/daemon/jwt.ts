/**
 * Authentication with JSON Web Tokens (RFC 7519), using etcd's claims: `username`, `revision` (the auth store
 * revision) and `exp`.
 */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { pemToUtf8 } from "@kvorum/proto/text";
import type * as Jose from "jose";
import { quote } from "@kvorum/proto/go";
import type { Caller } from "../store/auth/caller.ts";
import type { TokenSigner, VerifiedToken } from "../store/auth/signed-token-provider.ts";
import type { AuthTokenSettings, JwtSettings } from "../config/auth-token.ts";
import type { Env } from "../base/env/env.ts";
import { readFile } from "../base/env/file-io.ts";
import { ValueError } from "../base/lib/value-error.ts";

interface Keys {
  /** Undefined for a verify-only member. */
  readonly signing: KeyObject | undefined;
  readonly verifying: KeyObject;
}

/** Returns undefined for simple tokens. Rejects with `ValueError` if the keys are unusable. */
export async function openTokenSigner(
  settings: AuthTokenSettings,
  env: Env,
): Promise<TokenSigner | undefined> {
  if (settings.kind === "simple") return undefined;
  // Loaded lazily to keep startup fast when it is not needed.
  const signer = new JwtSigner(await import("jose"), settings, await readKeys(settings, env), env);
  await signer.check();
  return signer;
}

async function readKeys(settings: JwtSettings, { fs }: Env): Promise<Keys> {
  const { signMethod, privateKeyFile, publicKeyFile } = settings;
  const read = async (path: string, create: (bytes: Buffer) => KeyObject): Promise<KeyObject> => {
    try {
      return create(Buffer.from(await readFile(fs, path)));
    } catch (error) {
      throw new ValueError(`--auth-token: key file ${quote(path)}: ${String(error)}`);
    }
  };
  if (signMethod.startsWith("HS")) {
    const secret = await read(privateKeyFile || publicKeyFile, createSecretKey);
    return { signing: secret, verifying: secret };
  }
  // Only PEM is text. As in etcd, an HMAC secret is the exact bytes of its file.
  const signing =
    privateKeyFile === ""
      ? undefined
      : await read(privateKeyFile, (pem) => createPrivateKey(pemToUtf8(pem)));
  // The public key can be derived from the private key.
  const verifying = await read(publicKeyFile || privateKeyFile, (pem) =>
    createPublicKey(pemToUtf8(pem)),
  );
  return { signing, verifying };
}

class JwtSigner implements TokenSigner {
  readonly #jose: typeof Jose;
  readonly #settings: JwtSettings;
  readonly #keys: Keys;
  readonly #env: Env;

  constructor(jose: typeof Jose, settings: JwtSettings, keys: Keys, env: Env) {
    this.#jose = jose;
    this.#settings = settings;
    this.#keys = keys;
    this.#env = env;
  }

  get publicKey(): string | undefined {
    const { verifying } = this.#keys;
    if (verifying.type !== "public") return undefined;
    return verifying.export({ type: "spki", format: "pem" }).toString();
  }

  /** Verifies at startup that the keys suit the signing method and match each other. */
  async check(): Promise<void> {
    const { signMethod } = this.#settings;
    if (this.#keys.signing === undefined) {
      const header = Buffer.from(JSON.stringify({ alg: signMethod })).toString("base64url");
      await this.#jose
        .compactVerify(`${header}..`, this.#keys.verifying)
        .catch((error: unknown) => {
          if (error instanceof this.#jose.errors.JWSSignatureVerificationFailed) return;
          throw new ValueError(`--auth-token: cannot verify with ${signMethod}: ${String(error)}`);
        });
      return;
    }
    const sample: Caller = { kind: "client", user: "x", authRevision: 1 };
    const token = await this.sign(sample).catch((error: unknown) => {
      throw new ValueError(`--auth-token: cannot sign with ${signMethod}: ${String(error)}`);
    });
    if ((await this.verify(token)) !== undefined) return;
    throw new ValueError("--auth-token: pub-key and priv-key do not match");
  }

  async sign({ user, authRevision }: Caller): Promise<string> {
    const { signing } = this.#keys;
    if (signing === undefined) {
      throw new EtcdError(GrpcCode.Unknown, "auth: token signing attempted with verify-only key");
    }
    const { signMethod: alg, ttlMs } = this.#settings;
    const expirySeconds = Math.floor((this.#env.clock.wallMs() + ttlMs) / 1000);
    return new this.#jose.SignJWT({ username: user, revision: authRevision })
      .setProtectedHeader({ alg, typ: "JWT" })
      .setExpirationTime(expirySeconds)
      .sign(signing);
  }

  async verify(token: string): Promise<VerifiedToken | undefined> {
    const options = { algorithms: [this.#settings.signMethod] };
    try {
      const { payload } = await this.#jose.jwtVerify(token, this.#keys.verifying, options);
      return readClaims(payload);
    } catch (error) {
      this.#env.log.debug("rejected a token", { error });
      return undefined;
    }
  }
}

/**
 * Validates every claim, because a valid signature does not guarantee that they are present. As in etcd, an external
 * signer may omit the expiry, and may choose a huge revision so that its token survives changes of users.
 */
function readClaims({
  username,
  revision,
  exp = Infinity,
}: Jose.JWTPayload): VerifiedToken | undefined {
  const isUser = typeof username === "string" && username !== "";
  const isRevision = Number.isInteger(revision) && (revision as number) > 0;
  if (!isUser || !isRevision) return undefined;
  const authRevision = Math.min(revision as number, Number.MAX_SAFE_INTEGER);
  return { caller: { kind: "client", user: username, authRevision }, expiryMs: exp * 1000 };
}
