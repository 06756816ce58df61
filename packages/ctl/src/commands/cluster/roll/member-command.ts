/** The operator's command, with the values of one member filled in. */
import { addAbortListener } from "node:events";
import { readFile, stat } from "node:fs/promises";
import { parseEndpoint } from "@kvorum/client";
import { canonicalHost, isLoopbackHost } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import type { CommandContext } from "../../../command.ts";
import { badArguments, commandError } from "../../../ctl-error.ts";
import type { ClusterState, MemberState } from "../../../diagnosis/observations.ts";
import { ExitCode } from "../../../exit-codes.ts";
import type { Io } from "../../../io/io.ts";
import { type ProgramFailure, startProgram, waitForExit } from "../../../io/run-program.ts";
import { runUntilAborted } from "../../../io/run-until-aborted.ts";
import { hexId } from "../../../printers/table-data.ts";

export interface MemberCommand {
  readonly id: bigint;
  readonly name: string;
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

export const STOP_SIGNALS: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];

const PLACEHOLDER = /\{(name|host|id)\}/g;
/** ssh passes its arguments to a remote shell, and reads a leading dash as an option. */
const SAFE_VALUE = /^[\w:][\w.:-]*$/;
const VARIABLE_PREFIX = "KVORUM_MEMBER_";
const GRACE_MS = 10_000;
const INTERRUPTED: ProgramFailure = { message: "interrupted", exitCode: ExitCode.interrupted };

export function readTemplate({ args, dashIndex, path, io }: CommandContext): readonly string[] {
  // Braces after $, % or another brace belong to a shell, curl or a Go template.
  const [unknown] = /(?<![$%{])\{(?!(?:name|host|id)\})\w+\}/.exec(args.join(" ")) ?? [];
  if (unknown !== undefined) {
    io.err(
      `Warning: ${unknown} is passed as it is; the placeholders are {name}, {host} and {id}\n`,
    );
  }
  if (dashIndex === 0 && (args[0] ?? "") !== "") return args;
  const name = `cluster ${path.at(-1)!.name}`;
  throw badArguments(`${name} takes a command after --, as in: ${name} -- ssh {host} COMMAND`);
}

const hostOf = (url: string): string =>
  URL.canParse(url) ? canonicalHost(new URL(url).hostname) : url;

/**
 * Peer URLs are unique to a member, whereas client URLs may name a load balancer. A single member often keeps the default
 * peer URL, whose localhost is the wrong host if the member runs elsewhere.
 */
function getHost({ peerUrls: [url = ""], endpoint }: MemberState): string {
  const host = hostOf(url);
  if (!isLoopbackHost(host)) return host;
  const address = /^dns:(.+)/.exec(parseEndpoint(endpoint, false).target)?.[1];
  const reached = address === undefined ? host : hostOf(`http://${address}`);
  return isLoopbackHost(reached) ? host : reached;
}

/** Throws if a value is unsafe, even one that only the variables carry. */
export function expandCommand(template: readonly string[], member: MemberState): MemberCommand {
  const values = { name: member.name, host: getHost(member), id: hexId(member.id) };
  for (const [key, value] of Object.entries(values)) {
    if (SAFE_VALUE.test(value)) continue;
    throw commandError(
      `the ${key} of member ${values.id} is ${JSON.stringify(value)}, which ssh could read as an option or as shell ` +
        `syntax; change its ${key === "name" ? "--name" : "peer URL"}; nothing was run`,
    );
  }
  return {
    id: member.id,
    name: member.name,
    argv: template.map((word) =>
      word.replaceAll(PLACEHOLDER, (_, key: keyof typeof values) => values[key]),
    ),
    env: {
      KVORUM_MEMBER_NAME: values.name,
      KVORUM_MEMBER_HOST: values.host,
      KVORUM_MEMBER_ID: values.id,
    },
  };
}

/** Leaves out the members that have published no name: those that have never started, and shadow members. */
export function expandForMembers(
  template: readonly string[],
  { members }: ClusterState,
  io: Io,
): MemberCommand[] {
  return members.flatMap((member) => {
    if (member.hasStarted) return expandCommand(template, member);
    const id = hexId(member.id);
    if (!member.isLearner) {
      const text = `the voter ${id} was added and has not started; start or remove it first; nothing was run`;
      throw commandError(text);
    }
    io.err(`Warning: leaving out the learner ${id}, which has not started or is a shadow member\n`);
    return [];
  });
}

export const formatArgv = ({ argv }: MemberCommand): string => argv.map(shellQuote).join(" ");

async function mentionsVariables(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isFile() && (await readFile(path)).includes(VARIABLE_PREFIX);
  } catch {
    return false;
  }
}

/** A command that cannot tell two members apart may stop both. It can if it, or a file that it names, uses the variables. */
export async function requireDistinct(
  template: readonly string[],
  commands: readonly MemberCommand[],
): Promise<void> {
  const findFirst = (command: MemberCommand): MemberCommand =>
    commands.find((other) => formatArgv(other) === formatArgv(command))!;
  const repeated = commands.find((command) => findFirst(command) !== command);
  if (repeated === undefined) return;
  for (const word of new Set([...template, ...template.join(" ").split(/\s+/)])) {
    if (word.includes(VARIABLE_PREFIX) || (await mentionsVariables(word))) return;
  }
  throw badArguments(
    `the command is the same for ${findFirst(repeated).name} and ${repeated.name}: tell them apart with {host}, {name} or {id}`,
  );
}

export interface RunOptions {
  readonly io: Io;
  /** Its reason is the name of the signal that this process has received. */
  readonly signal: AbortSignal;
  /** True if stdout is reserved for the report. */
  readonly isStructured: boolean;
}

/** The command gets no stdin, so that ssh cannot consume the rest of a script. */
export async function runMemberCommand(
  command: MemberCommand,
  options: RunOptions,
): Promise<ProgramFailure | undefined> {
  const failure = await runForwardingSignals(command, options);
  // A command that handles the signal may exit with 0 although it has not finished.
  return failure ?? (options.signal.aborted ? INTERRUPTED : undefined);
}

async function runForwardingSignals(
  command: MemberCommand,
  { io, signal, isStructured }: RunOptions,
): Promise<ProgramFailure | undefined> {
  const { name, argv } = command;
  io.err(`${name}: running ${formatArgv(command)}\n`);
  await io.flush();
  if (signal.aborted) return INTERRUPTED;
  const options = { env: { ...io.env, ...command.env }, printsToStderr: isStructured };
  if (!io.stdinIsTerminal && !io.stderrIsTTY) {
    return runUntilAborted({ signal, graceMs: GRACE_MS }, argv, options);
  }
  // A process group of its own would cost the command the terminal, on which ssh and sudo prompt.
  const child = startProgram(argv, options);
  let timer: NodeJS.Timeout | undefined;
  const forward = (): void => {
    child.kill(signal.reason as NodeJS.Signals);
    timer = setTimeout(() => child.kill("SIGKILL"), GRACE_MS);
  };
  using _listener = addAbortListener(signal, forward);
  const failure = await waitForExit(argv, child);
  clearTimeout(timer);
  return failure;
}
