/**
 * The `auth` bucket, in etcd's format: the enabled flag and the auth revision. The `authUsers` and
 * `authRoles` buckets map names to authpb.User and authpb.Role.
 */
import { encodeUint64, getUint64 } from "../../base/lib/bytes.ts";

export interface AuthRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface AuthState {
  readonly enabled: boolean;
  /** The auth revision. It increases when a user or role changes, and when authentication is disabled. */
  readonly revision: number;
}

/** The state of a store in which authentication was never used. */
export const INITIAL_AUTH: AuthState = { enabled: false, revision: 1 };

const ENABLED_KEY = Buffer.from("authEnabled");
const REVISION_KEY = Buffer.from("authRevision");

export function encodeAuth({ enabled, revision }: AuthState): AuthRecord[] {
  return [
    { key: ENABLED_KEY, value: Buffer.of(enabled ? 1 : 0) },
    { key: REVISION_KEY, value: encodeUint64(revision) },
  ];
}

/** `get` reads a key from the `auth` bucket. */
export function decodeAuth(get: (key: Uint8Array) => Uint8Array | undefined): AuthState {
  const revision = get(REVISION_KEY);
  return {
    enabled: get(ENABLED_KEY)?.[0] === 1,
    revision: revision === undefined ? INITIAL_AUTH.revision : getUint64(revision, 0),
  };
}
