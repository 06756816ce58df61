import { type MemberDetails, type PkiDetails, StatusResponse } from "@kvorum/proto";
import type { MemberInfo, StatusReply } from "../replacement/cluster-view.ts";

export const memberUrl = (n: number, port = 2380): string => `http://10.0.0.${n}:${port}`;

export function voter(n: number, overrides: Partial<MemberInfo> = {}): MemberInfo {
  return {
    id: BigInt(n),
    name: `m${n}`,
    peerUrls: [memberUrl(n)],
    clientUrls: [memberUrl(n, 2379)],
    isLearner: false,
    isReadReplica: false,
    isServing: true,
    isRunning: true,
    isLeader: n === 1,
    ...overrides,
  };
}

export function reply(status: Partial<StatusResponse>, details?: MemberDetails): StatusReply {
  return { endpoint: "", status: StatusResponse.create(status), details };
}

/** A responding voter whose certificates the cluster manages, unless `overrides` says otherwise. */
export function managedVoter(n: number, overrides: Partial<PkiDetails> = {}): MemberInfo {
  const pki = { isManaged: true, isSigner: false, certificates: [], cas: [], keyHolders: [] };
  const details = { version: "0.3.0", clusterVersion: "0.3.0", certificates: [] };
  return voter(n, {
    isSigner: overrides.isSigner ?? false,
    response: reply({}, { ...details, pki: { ...pki, ...overrides } }),
  });
}
