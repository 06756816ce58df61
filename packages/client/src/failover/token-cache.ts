import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { CallScope } from "../transport/call-scope.ts";

export type TokenSource = (endpoint: string | undefined) => Promise<string | undefined>;

/** The result of one login. Its identity tells a rejection of this token from a late one of its predecessor. */
export interface Token {
  readonly value: string | undefined;
}

export const NO_TOKEN: Token = { value: undefined };

/** grpc-js would quote an invalid token in its error, and so in logs and traces. */
function checkToken(token: string | undefined): string | undefined {
  if (!/[^ -~]/.test(token ?? "")) return token;
  throw new EtcdError(
    GrpcCode.Unknown,
    "the auth token contains a line break or another invalid character",
  );
}

/** The auth token that all calls and streams of a client share. Concurrent rejections cause one login. */
export class TokenCache {
  #source: TokenSource | undefined;
  #current: Token | undefined = NO_TOKEN;
  #login: Promise<Token> | undefined;
  /** The endpoint that has rejected the last token in a call that no other endpoint could take. */
  #rejectedBy: string | undefined;

  /** Undefined while a login is needed. */
  get current(): Token | undefined {
    return this.#current;
  }

  get hasSource(): boolean {
    return this.#source !== undefined;
  }

  use(source: TokenSource): void {
    this.#source = source;
    this.#current = undefined;
  }

  /** Waits for a login within the scope. The login itself continues, because other calls may need it. */
  async logIn(scope: CallScope): Promise<Token> {
    // The source may make calls, so it starts only after the assignment.
    this.#login ??= Promise.resolve()
      .then(
        async () => (this.#current = { value: checkToken(await this.#source?.(this.#rejectedBy)) }),
      )
      .finally(() => {
        this.#login = undefined;
        this.#rejectedBy = undefined;
      });
    return scope.race(this.#login);
  }

  /** Discards a token that a server has rejected. Returns false if there is no source of another. */
  discard(token: Token, endpoint: string | undefined): boolean {
    if (token === NO_TOKEN) return false;
    if (token === this.#current) {
      this.#current = undefined;
      this.#rejectedBy = endpoint;
    }
    return true;
  }
}
