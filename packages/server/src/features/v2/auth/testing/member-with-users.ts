/** A member with real users and roles but no cluster. Requests are applied immediately. */
import assert from "node:assert/strict";
import type { Caller } from "../../../../store/auth/caller.ts";
import { type PasswordHasher, Passwords } from "../../../../store/auth/passwords.ts";
import {
  SignedTokenProvider,
  type TokenSigner,
} from "../../../../store/auth/signed-token-provider.ts";
import { MemoryFileSystem } from "../../../../base/env/testing/memory-file-system.ts";
import { nodeClock, nodeRandom } from "../../../../base/env/node-env.ts";
import { checkNotCanceled } from "../../../../base/lib/call-state.ts";
import { applyRequest } from "../../../../store/state/entry-kinds.ts";
import { StateMachine } from "../../../../store/state/state-machine.ts";
import { MemberApi } from "../../../../member/member-api.ts";
import type { Member } from "../../../../member/member.ts";
import type { MemberInterface } from "../../../../member/interfaces.ts";
import type { RaftRequest } from "../../../../store/state/raft-request.ts";
import { AuthService, type AuthServiceOptions } from "../../../../member/services/auth-service.ts";
import {
  SimpleTokenProvider,
  type SimpleTokenProviderOptions,
} from "../../../../member/services/simple-token-provider.ts";
import { MemoryEngines } from "../../../../store/storage/testing/memory-engine.ts";
import { openBackend } from "../../../../store/storage/open-backend.ts";
import { NATIVE_RULES } from "../../../../member/cluster-rules.ts";

export interface MemberWithUsers {
  readonly member: MemberInterface;
  readonly state: StateMachine;
  readonly comparisons: () => number;
}

export type TokenKind = "simple" | "jwt";

/** Like a JWT, the token carries the user and the auth revision. It has no signature. */
const SIGNER: TokenSigner = {
  sign: async ({ kind, user, authRevision }) => JSON.stringify({ kind, user, authRevision }),
  verify: async (token) => ({ caller: JSON.parse(token) as Caller, expiryMs: Infinity }),
};

/** `beforeApply` runs between each proposal and its application, where other members' entries can come first. */
export async function openMemberWithUsers(
  tokenKind: TokenKind = "simple",
  beforeApply?: (kind: RaftRequest["kind"]) => Promise<void> | void,
): Promise<MemberWithUsers> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  await fs.mkdir("store", 0o700);
  const backend = await openBackend(await new MemoryEngines(fs).open("store"));
  const state = await StateMachine.load({
    backend,
    clock: nodeClock,
    leaseTtlSecondsMin: 1,
    onFatal: assert.ifError,
  });
  let comparisons = 0;
  const hashing: PasswordHasher = {
    hash: async (password) => `hash of ${password}`,
    matches: async (password, hash) => {
      comparisons += 1;
      return hash === `hash of ${password}`;
    },
  };
  const submit = async (
    kind: RaftRequest["kind"],
    message: unknown,
    caller: RaftRequest["caller"],
  ): Promise<unknown> => {
    checkNotCanceled(caller.call);
    await beforeApply?.(kind);
    return applyRequest(state, { kind, message, caller } as RaftRequest, true);
  };
  const parts = {
    rules: NATIVE_RULES,
    state,
    usesCertificates: true,
    proposals: { submit },
    reads: { wait: async () => undefined },
    lookahead: {
      waitForAuth: async () => undefined,
      waitForCommit: async (proposal: PromiseLike<unknown>) => void (await proposal),
    },
    random: nodeRandom,
    passwords: new Passwords(hashing, nodeClock),
  };
  const tokens =
    tokenKind === "jwt"
      ? new SignedTokenProvider(SIGNER, nodeClock)
      : new SimpleTokenProvider(parts as unknown as SimpleTokenProviderOptions);
  const auth = new AuthService({ ...parts, tokens } as unknown as AuthServiceOptions);
  const member = MemberApi.forClients({
    auth,
    headerFields: () => ({ clusterId: 1n }),
  } as unknown as Member);
  return { member, state, comparisons: () => comparisons };
}
