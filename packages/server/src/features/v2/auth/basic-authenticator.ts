/**
 * HTTP Basic authentication for v2 clients, which send a name and password with every request. The first
 * request authenticates the user, and later ones reuse its token, because checking a password takes about 100
 * ms. Passwords are not stored; only their HMAC digests are, under a random secret key.
 */
import { createHmac } from "node:crypto";
import { AuthenticateRequest, EtcdError, EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import type { Random } from "../../../base/env/env.ts";
import type { ClientConnection, Credentials, MemberInterface } from "../../../member/interfaces.ts";
import { TreeError } from "../tree-error.ts";
import { INSUFFICIENT_CREDENTIALS } from "./v2-auth-error.ts";

const SCHEME = /^Basic +([\w+/=-]+) *$/i;
const DIGEST_KEY_BYTES = 32;
/** The least recently used token is evicted beyond this count. */
const TOKENS_MAX = 1_000;

const BAD_CREDENTIALS: readonly EtcdStatus[] = [
  EtcdErrors.authFailed,
  EtcdErrors.authNoPasswordUser,
];
const STALE_TOKEN: readonly EtcdStatus[] = [
  EtcdErrors.invalidAuthToken,
  EtcdErrors.authOldRevision,
];

interface Account {
  readonly name: string;
  readonly password: string;
}

export interface LoginHooks {
  /** Called before a password is checked. Returns the member to check it with. */
  readonly beforeLogin?: (member: MemberInterface, name: string) => Promise<MemberInterface>;
  readonly onCredentials?: (credentials: Credentials) => void;
  /** Calls the listener when the request's client disconnects, or immediately if it already has. */
  readonly onCancel?: (listener: () => void) => void;
}

interface Session extends LoginHooks {
  readonly client: ClientConnection;
}

/** One login for all concurrent requests with the same credentials. It is canceled when the last of them leaves. */
class SharedLogin {
  readonly client: ClientConnection;
  readonly requestBytes: number;
  /** The v2 API has no deadlines. */
  readonly deadlineMs: number = Infinity;
  readonly token: Promise<string>;
  isCanceled = false;
  readonly #listeners: (() => void)[] = [];
  #requests = 0;

  constructor(
    client: ClientConnection,
    requestBytes: number,
    fetchToken: (call: SharedLogin) => Promise<string>,
  ) {
    this.client = client;
    this.requestBytes = requestBytes;
    this.token = fetchToken(this);
  }

  /** Returns the function by which the request leaves. */
  join(): () => void {
    this.#requests += 1;
    return () => {
      if (--this.#requests > 0) return;
      this.isCanceled = true;
      for (const listener of this.#listeners) listener();
    };
  }

  onCancel(listener: () => void): void {
    if (this.isCanceled) listener();
    else this.#listeners.push(listener);
  }
}

export class BasicAuthenticator {
  readonly #key: Uint8Array;
  /** Tokens by the digest of name and password, in LRU order with the most recent last. */
  readonly #tokens = new Map<string, string>();
  /** Logins in progress, by the same digest. They are kept apart, so that a flood of guesses evicts no tokens. */
  readonly #logins = new Map<string, SharedLogin>();

  constructor(random: Random) {
    this.#key = random.bytes(DIGEST_KEY_BYTES);
  }

  /**
   * Returns the member with the credentials in the `authorization` header applied. Throws a `TreeError` for a
   * wrong name or password. Without a header, the client certificate may identify the user.
   */
  async authenticate(
    member: MemberInterface,
    authorization: string | undefined,
    client: ClientConnection,
    hooks: LoginHooks = {},
  ): Promise<MemberInterface> {
    const session = { client, ...hooks };
    if (!member.isAuthEnabled) return member.withClient(client);
    if (authorization === undefined) {
      return withCredentials(member, { certificateName: client.certificateName }, session);
    }
    const account = parseBasicAuth(authorization);
    const digest = this.#digest(account);
    const cached = this.#tokens.get(digest);
    const caller = await this.#withToken(member, digest, account, session);
    if (cached === undefined || isTokenValid(caller)) return caller;
    if (this.#tokens.get(digest) === cached) this.#tokens.delete(digest);
    return this.#withToken(member, digest, account, session);
  }

  /** Uses the cached token if there is one. Concurrent requests share one authentication. */
  async #withToken(
    member: MemberInterface,
    digest: string,
    account: Account,
    session: Session,
  ): Promise<MemberInterface> {
    try {
      const token =
        this.#tokens.get(digest) ?? (await this.#logIn(member, digest, account, session));
      this.#cacheToken(digest, token);
      return await withCredentials(member, { token }, session);
    } catch (error) {
      const isBadCredentials =
        error instanceof EtcdError && BAD_CREDENTIALS.some((status) => error.is(status));
      throw isBadCredentials ? unauthorized() : error;
    }
  }

  async #logIn(
    member: MemberInterface,
    digest: string,
    account: Account,
    session: Session,
  ): Promise<string> {
    let login = this.#logins.get(digest);
    if (login === undefined || login.isCanceled) {
      const requestBytes = account.name.length + account.password.length;
      login = new SharedLogin(session.client, requestBytes, (call) =>
        fetchToken(member, account, session, call),
      );
      this.#logins.set(digest, login);
    }
    const leave = login.join();
    session.onCancel?.(leave);
    try {
      return await login.token;
    } finally {
      if (this.#logins.get(digest) === login) this.#logins.delete(digest);
    }
  }

  #digest({ name, password }: Account): string {
    return createHmac("sha256", this.#key).update(`${name}\0${password}`).digest("base64");
  }

  #cacheToken(digest: string, token: string): void {
    this.#tokens.delete(digest);
    this.#tokens.set(digest, token);
    const [oldest] = this.#tokens.keys();
    if (this.#tokens.size > TOKENS_MAX && oldest !== undefined) this.#tokens.delete(oldest);
  }
}

async function fetchToken(
  member: MemberInterface,
  account: Account,
  { client, beforeLogin }: Session,
  call: SharedLogin,
): Promise<string> {
  const scoped = member.withClient(client);
  const authenticator = (await beforeLogin?.(scoped, account.name)) ?? scoped;
  return (await authenticator.authenticate(AuthenticateRequest.create(account), call)).token;
}

async function withCredentials(
  member: MemberInterface,
  {
    token,
    certificateName,
  }: { readonly token?: string; readonly certificateName?: string | undefined },
  { client, onCredentials }: Session,
): Promise<MemberInterface> {
  onCredentials?.({ token, certificateName });
  const caller = member.withCredentials({ token, certificateName }, client);
  await caller.verifyCredentials();
  return caller;
}

/** Returns false if the token has expired or the user's password has changed. */
function isTokenValid(caller: MemberInterface): boolean {
  try {
    caller.checkRoot();
    return true;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return !STALE_TOKEN.some((status) => error.is(status));
  }
}

function parseBasicAuth(authorization: string): Account {
  const encoded = SCHEME.exec(authorization)?.[1];
  const text = Buffer.from(encoded ?? "", "base64").toString();
  const colon = text.indexOf(":");
  if (colon < 0) throw unauthorized();
  return { name: text.slice(0, colon), password: text.slice(colon + 1) };
}

function unauthorized(): TreeError {
  return new TreeError("unauthorized", INSUFFICIENT_CREDENTIALS);
}
