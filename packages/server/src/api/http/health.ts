/**
 * Member health in etcd's format: `/health` for load balancers, and `/livez` and `/readyz` with individual
 * checks for orchestrators. Every check queries the member; results are never cached.
 */
import { AlarmRequest, AlarmType, type MemberFault, RangeRequest } from "@kvorum/proto";
import { toError } from "../../base/lib/error-code.ts";
import type { MemberInterface } from "../../member/interfaces.ts";

export interface HealthReport {
  readonly health: "true" | "false";
  readonly reason: string;
}

const HEALTHY: HealthReport = { health: "true", reason: "" };

function unhealthy(reason: string): HealthReport {
  return { health: "false", reason };
}

const ALARM_NAMES: Readonly<Record<number, string>> = {
  [AlarmType.NOSPACE]: "NOSPACE",
  [AlarmType.CORRUPT]: "CORRUPT",
};

async function activeAlarms(member: MemberInterface): Promise<string[]> {
  const { alarms } = await member.alarm(AlarmRequest.create());
  return alarms.map(({ alarm }) => ALARM_NAMES[alarm] ?? "UNKNOWN");
}

/** Performs a minimal range request and rejects if it fails. It does not wait for an apply that is making progress. */
async function probeRead(member: MemberInterface): Promise<void> {
  const key = Buffer.from("health");
  await member.range(RangeRequest.create({ key, keysOnly: true, limit: 1, serializable: true }));
}

/** True for damage to the data, as opposed to an inability to serve it. */
function isDamage({ kind }: MemberFault): boolean {
  return kind === "fileLost" || kind === "corrupt";
}

/** A read alone would succeed from memory on a stalled disk, and would be slow to fail without a leader. */
async function checkLinearizableRead(member: MemberInterface, faults: Faults): Promise<void> {
  const fault = (await faults()).find((fault) => !isDamage(fault));
  if (fault !== undefined) throw new Error(fault.message);
  await member.checkLinearizable();
  await probeRead(member);
}

/**
 * `/health`: healthy if no alarm is active (other than excluded ones), there is a leader, the member has no fault, puts
 * have memory, and a read succeeds. The serializable form is a liveness probe, and a restart cures no fault.
 */
export async function checkHealth(
  member: MemberInterface,
  options: { readonly serializable: boolean; readonly excludedAlarms: readonly string[] },
): Promise<HealthReport> {
  const { serializable, excludedAlarms } = options;
  const alarm = (await activeAlarms(member)).find((name) => !excludedAlarms.includes(name));
  if (alarm !== undefined) return unhealthy(`ALARM ${alarm}`);
  if (!serializable && member.leaderId === 0n) return unhealthy("RAFT NO LEADER");
  const isExcluded = (fault: MemberFault): boolean =>
    (isDamage(fault) && excludedAlarms.includes("CORRUPT")) ||
    (fault.kind === "diskFull" && excludedAlarms.includes("NOSPACE"));
  const fault = (serializable ? [] : await member.checkHealth()).find((item) => !isExcluded(item));
  if (fault !== undefined) return unhealthy(`FAULT:${fault.message}`);
  const isWriteChecked = !serializable && !excludedAlarms.includes("NOSPACE");
  if (isWriteChecked && member.memoryError !== undefined) {
    return unhealthy(`FAULT:${member.memoryError}`);
  }
  try {
    if (!serializable) await member.checkLinearizable();
    await probeRead(member);
  } catch (error) {
    return unhealthy(`RANGE ERROR:${toError(error).message}`);
  }
  return HEALTHY;
}

/** Tests the member's storage, once for all checks of a request. */
type Faults = () => Promise<readonly MemberFault[]>;

/** A single check. Rejects with the reason if it fails. */
export type Check = (member: MemberInterface, faults: Faults) => Promise<void>;

export type Checks = Readonly<Record<string, Check>>;

async function checkNoCorruption(member: MemberInterface, faults: Faults): Promise<void> {
  if ((await activeAlarms(member)).includes("CORRUPT")) throw new Error("alarm activated: CORRUPT");
  const damage = (await faults()).find(isDamage);
  if (damage !== undefined) throw new Error(damage.message);
}

async function checkNotLearner(member: MemberInterface): Promise<void> {
  await Promise.resolve();
  if (member.isLearner) throw new Error("not supported for learner");
}

export const LIVEZ: Checks = { serializable_read: probeRead };

export const READYZ: Checks = {
  data_corruption: checkNoCorruption,
  serializable_read: probeRead,
  linearizable_read: checkLinearizableRead,
  non_learner: checkNotLearner,
};

export interface CheckReport {
  readonly ok: boolean;
  /** One line per check, in order: `[+]name ok` or `[-]name failed: reason`. */
  readonly lines: string;
}

/** Runs the checks in order and calls `onResult` with the result of each. */
export async function runChecks(
  member: MemberInterface,
  checks: Checks,
  onResult: (name: string, isOk: boolean) => void,
): Promise<CheckReport> {
  let ok = true;
  let lines = "";
  let faults: ReturnType<Faults> | undefined;
  for (const [name, check] of Object.entries(checks)) {
    try {
      await check(member, () => (faults ??= member.checkHealth()));
      lines += `[+]${name} ok\n`;
      onResult(name, true);
    } catch (error) {
      ok = false;
      onResult(name, false);
      lines += `[-]${name} failed: ${toError(error).message}\n`;
    }
  }
  return { ok, lines };
}
