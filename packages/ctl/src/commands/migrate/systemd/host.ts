/** Reads the state of this host's member: the commands of its service, and the contents of its directory. */
import { DRY_RUN_JSON_VARIABLE, type DryRunSummary } from "@kvorum/proto";
import { commandError, CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { readDryRun } from "./read-dry-run.ts";
import { type Outcome, Service } from "./service.ts";
import { findLast, isFromDropIn, namesKvorum, withKvorumFlags } from "./unit-file.ts";

export interface Host {
  readonly service: Service;
  /** The service's `ExecStart` without Kvorum's drop-in. */
  readonly etcdCommand: string;
  /** The `ExecStart` of Kvorum's drop-in, if there is one. */
  readonly kvorumCommand: string | undefined;
}

/** Both IDs are hexadecimal. */
export interface Identity {
  readonly memberId: string;
  readonly clusterId: string;
}

/** The report of `kvorum --dry-run`. */
export type Inspection = Outcome & DryRunSummary;

/** Carries the output of the step that has failed. */
export class StepError extends CtlError {
  readonly lines: readonly string[];

  constructor(message: string, lines: readonly string[]) {
    super(ExitCode.error, message);
    this.lines = lines;
  }
}

export const REVERT_TOGETHER =
  "all must go back together: use cluster roll --all-at-once --allow-downtime, or run migrate revert --all-at-once on every host";

export const logOf = (unit: string): string => `journalctl -u ${unit}`;

export async function openHost(unit: string): Promise<Host> {
  const service = await Service.load(unit);
  const effective = findLast(service.settings, "ExecStart");
  const original = service.settings.filter((setting) => !isFromDropIn(setting));
  const isSwitched = effective !== undefined && isFromDropIn(effective);
  if (!isSwitched && service.settings.some(isFromDropIn)) {
    throw commandError(
      `${effective?.file} overrides the ExecStart of Kvorum's drop-in: remove one of them`,
    );
  }
  if (isSwitched && !namesKvorum(effective.value)) {
    throw commandError(
      `the ExecStart in ${effective.file} does not name kvorum: correct or remove it`,
    );
  }
  const etcdCommand = findLast(original, "ExecStart")?.value ?? "";
  return { service, etcdCommand, kvorumCommand: isSwitched ? effective.value : undefined };
}

export async function inspect(
  service: Service,
  command: string,
  flags = "--dry-run",
): Promise<Inspection> {
  const { isOk, lines } = await service.runOnce(withKvorumFlags(command, flags), [
    `${DRY_RUN_JSON_VARIABLE}=1`,
  ]);
  return { isOk, ...readDryRun(lines) };
}
