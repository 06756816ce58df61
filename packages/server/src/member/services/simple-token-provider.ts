import type { Caller } from "../../auth/caller.ts";
import { hashToken, createSimpleToken } from "../../auth/simple-tokens.ts";
import type { TokenProvider } from "../../auth/token-provider.ts";
import type { Random } from "../../env/env.ts";
import type { AsyncResult } from "../../lib/reply.ts";
import type { LogLookahead } from "../log/log-lookahead.ts";
import type { ServiceOptions } from "./service-options.ts";
import { EtcdError, EtcdErrors } from "@kvorum/proto";

export interface SimpleTokenProviderOptions extends ServiceOptions {
  readonly lookahead: LogLookahead;
  readonly random: Random;
  readonly isShadow: () => boolean;
}

/**
 * Issues simple (random) tokens. They are replicated through the log, because a client can use its token on any member.
 */
export class SimpleTokenProvider implements TokenProvider {
  readonly #options: SimpleTokenProviderOptions;

  constructor(options: SimpleTokenProviderOptions) {
    this.#options = options;
  }

  async issue(caller: Caller): Promise<string> {
    const { proposals, lookahead, random, state } = this.#options;
    const token = createSimpleToken(random, state.applied.index);
    if (state.cluster.isMigrating) return this.#issueBesideEtcd(caller, token);
    const request = { name: caller.user, password: "", simpleToken: hashToken(token) };
    const proposal = proposals.submit("authenticate", request, caller);
    await lookahead.waitForCommit(proposal, () => state.tokens.getUser(token) !== undefined);
    return token;
  }

  /** etcd logs a token's letters, and appends an index. A shadow member logs nothing, so only it knows its tokens. */
  async #issueBesideEtcd(caller: Caller, draft: string): Promise<string> {
    const { proposals, state, isShadow } = this.#options;
    const request = { name: caller.user, password: "", simpleToken: draft.split(".")[0]! };
    const logged = isShadow() ? undefined : await proposals.submit("authenticate", request, caller);
    if (state.auth.revision !== caller.authRevision) {
      throw EtcdError.from(EtcdErrors.authOldRevision);
    }
    if (logged !== undefined) return logged.token!;
    state.tokens.assign(hashToken(draft), caller.user);
    return draft;
  }

  /** Returns the caller at the current auth revision, so a revision change does not invalidate the token. */
  getCaller(token: string): Caller | undefined {
    const { auth, tokens } = this.#options.state;
    const user = tokens.getUser(token);
    return user === undefined ? undefined : { user, authRevision: auth.revision };
  }

  /** Waits if the token is unknown, because another member may have just issued it. */
  verify(token: string): AsyncResult<void> | undefined {
    const { lookahead, state } = this.#options;
    return state.tokens.getUser(token) === undefined ? lookahead.waitForAuth() : undefined;
  }
}
