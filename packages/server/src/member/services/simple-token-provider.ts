import type { Caller } from "../../store/auth/caller.ts";
import { hashToken, createSimpleToken } from "../../store/auth/simple-tokens.ts";
import type { TokenProvider } from "../../store/auth/token-provider.ts";
import type { Random } from "../../base/env/env.ts";
import type { AsyncResult } from "../../base/lib/reply.ts";
import type { LogLookahead } from "../log/log-lookahead.ts";
import type { ServiceOptions } from "./service-options.ts";
import type { ClusterRules } from "../cluster-rules.ts";

export interface SimpleTokenProviderOptions extends ServiceOptions {
  readonly lookahead: LogLookahead;
  readonly random: Random;
  readonly rules: ClusterRules;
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
    const { proposals, lookahead, random, rules, state } = this.#options;
    const token = createSimpleToken(random, state.applied.index);
    const issued = rules.issueToken(caller, token);
    if (issued !== undefined) return issued;
    const request = { name: caller.user, password: "", simpleToken: hashToken(token) };
    const proposal = proposals.submit("authenticate", request, caller);
    await lookahead.waitForCommit(proposal, () => state.tokens.getUser(token) !== undefined);
    return token;
  }

  /** Returns the caller at the current auth revision, so a revision change does not invalidate the token. */
  getCaller(token: string): Caller | undefined {
    const { auth, tokens } = this.#options.state;
    const user = tokens.getUser(token);
    return user === undefined ? undefined : { kind: "client", user, authRevision: auth.revision };
  }

  /** Waits if the token is unknown, because another member may have just issued it. */
  verify(token: string): AsyncResult<void> | undefined {
    const { lookahead, state } = this.#options;
    return state.tokens.getUser(token) === undefined ? lookahead.waitForAuth() : undefined;
  }
}
