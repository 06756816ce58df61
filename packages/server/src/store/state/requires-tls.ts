/** Reads a cluster's TLS requirement, which `daemon/tls-requirement.ts` records. */
import type { ClusterMember } from "../membership/member.ts";
import { TLS_REQUIRED_RECORD } from "./cluster-settings.ts";

interface ClusterView {
  readonly settings: { readonly rawValues: ReadonlyMap<string, string> };
  readonly cluster: { members(): readonly Pick<ClusterMember, "peerURLs" | "clientURLs">[] };
}

export const isPlaintext = (url: string): boolean => /^\s*http:/i.test(url);

/**
 * The record counts only while a member is listed with nothing but TLS, because it outlives a restore to plaintext URLs,
 * and a return to plaintext under release 0.7.0.
 */
export function requiresTls({ settings, cluster }: ClusterView): boolean {
  return (
    settings.rawValues.has(TLS_REQUIRED_RECORD) &&
    cluster
      .members()
      .some(
        ({ peerURLs, clientURLs }) =>
          clientURLs.some((url) => url.startsWith("https:")) &&
          ![...peerURLs, ...clientURLs].some(isPlaintext),
      )
  );
}

/** Returns true if the record exists, but does not count. */
export function hasLostTls(state: ClusterView): boolean {
  return state.settings.rawValues.has(TLS_REQUIRED_RECORD) && !requiresTls(state);
}

/** Unlike `requiresTls`, this still holds after the only member has lost its mode and published plaintext client URLs. */
export function requiresPeerTls({ settings, cluster }: ClusterView): boolean {
  return (
    settings.rawValues.has(TLS_REQUIRED_RECORD) &&
    cluster.members().every(({ peerURLs }) => peerURLs.every((url) => url.startsWith("https:")))
  );
}
