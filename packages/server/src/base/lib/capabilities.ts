/**
 * Members advertise what they support, because a version string does not prove it: builds with different formats have
 * carried the same version.
 */
import { FIRST_VERSION, KVORUM_VERSION } from "./version.ts";

/** The capabilities of this build, each with the first release that has it. Names are stored, so they never change. */
export const CAPABILITY_SINCE = {
  history: "0.2.0",
  invitations: "0.2.0",
  settings: "0.2.0",
  backup: "0.3.0",
  "blob-files": "0.3.0",
  "live-restore": "0.3.0",
  "backup-settings": "0.4.0",
  "etcd-migration": "0.4.0",
  "log-hash": "0.4.0",
  "read-replicas": "0.4.0",
  "traffic-rules": "0.4.0",
  "early-compaction": "0.6.0",
  "revision-bump": "0.7.0",
  "ssh-recipients": "0.7.0",
  "write-ids": "0.7.0",
  "non-user-requests": "0.8.0",
  "grant-log": "0.10.0",
  "requeue-waiters": "0.10.0",
} as const;

export type Capability = keyof typeof CAPABILITY_SINCE;

/** The release and the capabilities that a member advertises. */
export interface Build {
  /** Absent from the records that the first release has stored. */
  readonly release?: string | undefined;
  /** Absent from the records of releases before 0.4.0. May contain names that this build does not know. */
  readonly capabilities?: readonly string[] | undefined;
}

/** The build of another member that holds cluster data. */
export interface MemberRelease extends Build {
  readonly id: bigint;
  readonly name: string;
  /** The Kvorum release that the member runs or last ran. `FIRST_VERSION` if it has never reported one. */
  readonly release: string;
}

export const LOCAL_BUILD: { readonly release: string; readonly capabilities: readonly string[] } = {
  release: KVORUM_VERSION,
  capabilities: Object.keys(CAPABILITY_SINCE),
};

export function supports(build: Build, capability: string): boolean {
  return build.capabilities?.includes(capability) === true;
}

export function isSameBuild(a: Build, b: Build): boolean {
  const isSameRelease = (a.release ?? FIRST_VERSION) === (b.release ?? FIRST_VERSION);
  return isSameRelease && a.capabilities?.join() === b.capabilities?.join();
}
