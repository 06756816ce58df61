/** `cluster exec`: runs a command once per member. */
import type { Command } from "../../../command.ts";
import { commandError, interruptedError } from "../../../ctl-error.ts";
import { trapSignals } from "../../../io/signals.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { Listing } from "../../../report.ts";
import { checkOutputFormat } from "../../shared/result.ts";
import { observeListed } from "./cluster-observer.ts";
import {
  expandForMembers,
  formatArgv,
  type MemberCommand,
  readTemplate,
  runMemberCommand,
  STOP_SIGNALS,
} from "./member-command.ts";
import { MigrationSteps } from "./migration-steps.ts";

export interface Outcome {
  readonly command: MemberCommand;
  readonly result: "planned" | "done" | "failed" | "pending";
  readonly error?: string | undefined;
}

export function reportOutcomes(outcomes: readonly Outcome[], lines: readonly string[]): Listing {
  return {
    kind: "listing",
    lines: () => lines,
    table: () => ({
      header: ["member", "result", "error"],
      rows: outcomes.map(({ command, result, error = "" }) => [command.name, result, error]),
    }),
    json: () => ({
      members: outcomes.map(({ command: { id, name, argv }, result, error }) => ({
        id: hexId(id),
        name,
        command: argv,
        result,
        error,
      })),
    }),
  };
}

export function reportPlan(commands: readonly MemberCommand[], ...notes: string[]): Listing {
  return reportOutcomes(
    commands.map((command) => ({ command, result: "planned" })),
    [
      ...commands.map((command) => `${command.name}: would run ${formatArgv(command)}`),
      ...notes,
      "Nothing was run.",
    ],
  );
}

export const listNames = (outcomes: readonly Outcome[], wanted: Outcome["result"]): string =>
  outcomes.flatMap(({ command, result }) => (result === wanted ? command.name : [])).join(", ");

export const clusterExec: Command = async (context) => {
  const { flags, io } = context;
  const template = readTemplate(context);
  await checkOutputFormat(context);
  const session = await context.session();
  const state = await observeListed(session);
  const commands = expandForMembers(template, state, io);
  if (flags.bool("dry-run")) return reportPlan(commands);
  const trap = trapSignals(STOP_SIGNALS);
  const { signal } = trap;
  const isStructured = session.printer.format !== "simple";
  const options = { io, signal, isStructured };
  const migration = MigrationSteps.recognize(template, state);
  const outcomes: Outcome[] = [];
  for (const command of commands) {
    if (signal.aborted) {
      outcomes.push({ command, result: "pending" });
      continue;
    }
    const running = migration?.exec(command, options) ?? runMemberCommand(command, options);
    const error = (await running)?.message;
    if (error !== undefined) io.err(`${command.name}: the command failed: ${error}\n`);
    outcomes.push({ command, result: error === undefined ? "done" : "failed", error });
  }
  trap.release();
  const done = listNames(outcomes, "done");
  const report = reportOutcomes(
    outcomes,
    done === "" ? [] : [`The command succeeded for ${done}.`],
  );
  if (outcomes.every(({ result }) => result === "done")) return report;
  await context.print(report);
  throw signal.aborted
    ? interruptedError(`interrupted by ${String(signal.reason)}`)
    : commandError(`the command failed for ${listNames(outcomes, "failed")}`);
};
