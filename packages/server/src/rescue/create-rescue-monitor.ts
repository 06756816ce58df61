/** Connects the rescue monitor to a member, and defines what a fence does to a running member. */
import type { EtcdStatus } from "@kvorum/proto";
import { NONE } from "../raft/messages.ts";
import { FENCED } from "./fence.ts";
import type { MemberComponents } from "../member/member-services.ts";
import { PendingRemovals } from "./pending-removals.ts";
import { RescueMonitor } from "./rescue-monitor.ts";

interface MonitoredMember {
  readonly ready: Promise<void>;
  halt(reason: EtcdStatus): void;
}

/**
 * A fenced member leaves Raft, so it neither votes nor acknowledges entries for peers of an older release, and its
 * leases and compactions no longer change its data. If it already serves clients, it keeps serving its status and
 * serializable reads. Otherwise it could never become ready, so `stop` is called.
 */
export function createRescueMonitor(
  { settings, deps, opened, core }: MemberComponents,
  member: MonitoredMember,
  stop: () => void,
): RescueMonitor {
  const { driver, transport } = core;
  const { exchangeRescueReports: exchange, env } = deps;
  const identity = { ...opened.identity, originId: () => opened.state.cluster.originId };
  const removals = new PendingRemovals(opened.stableLog);
  let isReady = false;
  void member.ready.then(() => (isReady = true));
  return new RescueMonitor({
    memberId: identity.memberId,
    name: settings.name,
    dataDir: opened.store.dataDirectory,
    record: opened.rescueRecord,
    cluster: () => opened.state.cluster,
    leaving: () => removals.after(opened.state.applied.index),
    transport,
    leaderSinceMs: () => (driver.leader === NONE ? undefined : driver.leaderKnownMs),
    isCaughtUp: () => isReady,
    exchange: exchange && ((url, report) => exchange(identity, url, report)),
    halt: () => member.halt(FENCED),
    onFenced: () => {
      if (!isReady) stop();
    },
    env,
  });
}
