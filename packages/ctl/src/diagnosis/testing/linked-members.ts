/** Test fixtures: members that report their links, their ID and their start time. */
import type { MemberDetails } from "@kvorum/proto";
import { diagnose, type Diagnosis, QUICK_CHECKS } from "../diagnose.ts";
import type { ClusterState, MemberState } from "../observations.ts";
import { cluster, HEALTHY, member, metrics, NOW } from "./observations.ts";

const IDS = [1, 2, 3, 4, 5];

export interface LinkedOptions extends Partial<Omit<MemberState, "about">> {
  readonly cannotSendTo?: readonly number[];
  readonly startMs?: number;
  readonly about?: Partial<MemberDetails>;
}

/** The member is connected to m1 to m5, and started two hours ago. */
export function linked(id: number, options: LinkedOptions = {}): MemberState {
  const { cannotSendTo = [], startMs = NOW - 7_200_000, about, ...overrides } = options;
  const peers = IDS.filter((peer) => peer !== id).map((peer) => ({
    id: String(peer),
    canSend: !cannotSendTo.includes(peer),
    canReceive: true,
  }));
  const release = { version: "0.5.0", clusterVersion: "0.5.0" };
  return member(id, {
    about: { ...release, certificates: [], health: HEALTHY, peers, ...about },
    metrics: metrics({
      [`etcd_server_id{server_id="${id}"}`]: 1,
      process_start_time_seconds: startMs / 1000,
    }),
    ...overrides,
  });
}

export function sampleOf(...members: MemberState[]): { state: ClusterState; diagnosis: Diagnosis } {
  const state = cluster(members);
  return { state, diagnosis: diagnose(state, QUICK_CHECKS) };
}
