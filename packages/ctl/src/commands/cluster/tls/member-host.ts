/** Runs the steps of `cluster tls` on a member's host, through the operator's command. Each is one JSON exchange. */
import { spawn } from "node:child_process";
import { text } from "node:stream/consumers";
import type { TlsHost } from "@kvorum/server/offline";
import type { Command } from "../../../command.ts";
import { badArguments, commandError } from "../../../ctl-error.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import type { Io } from "../../../io/io.ts";
import { waitForExit } from "../../../io/run-program.ts";
import { withOffline } from "../../../offline.ts";
import { parseJson } from "../../../plain-json.ts";
import { expandCommand } from "../roll/member-command.ts";

type StepName = keyof TlsHost;
type Input<Name extends StepName> = Parameters<TlsHost[Name]>[0];
type Output<Name extends StepName> = Awaited<ReturnType<TlsHost[Name]>>;

interface Request {
  readonly dataDir: string;
  readonly step: StepName;
  readonly input: unknown;
}

type Response = { readonly result: unknown } | { readonly error: string };

const STEPS: readonly unknown[] = [
  "inspect",
  "request",
  "sign",
  "install",
  "record",
] satisfies StepName[];
/** Tells the response from the output of a login script. */
const MARK = "kvorum-tls-host-1 ";

function execute({ dataDir, step, input }: Request): Promise<Response> {
  return withOffline<unknown>(async (offline) =>
    (await offline.openTlsHost(dataDir))[step](input as never),
  ).then(
    (result) => ({ result }),
    (error: unknown) => ({ error: (error as Error).message }),
  );
}

export const tlsHostStep: Command = async ({ io }) => {
  const request = parseJson(io.stdinIsTerminal ? "" : await text(io.stdin)) as Request | undefined;
  if (typeof request?.dataDir !== "string" || !STEPS.includes(request.step)) {
    throw badArguments(
      "stdin holds no request: the command after -- must pass on its stdin, without a terminal",
    );
  }
  io.out(`${MARK}${JSON.stringify(await execute(request))}\n`);
};

export class MemberHost {
  readonly member: MemberState;
  readonly #template: readonly string[];
  readonly #io: Io;

  /** An empty template runs the steps in this process. */
  constructor(member: MemberState, template: readonly string[], io: Io) {
    this.member = member;
    this.#template = template;
    this.#io = io;
  }

  async run<Name extends StepName>(step: Name, input: Input<Name>): Promise<Output<Name>> {
    const { name, about } = this.member;
    const request = { dataDir: about?.dataDir ?? "", step, input };
    const response = await (this.#template.length === 0 ? execute(request) : this.#send(request));
    if ("error" in response) throw commandError(`${name}: ${response.error}`);
    return response.result as Output<Name>;
  }

  async #send(request: Request): Promise<Response> {
    const { argv, env } = expandCommand(
      [...this.#template, "cluster", "tls", "host-step"],
      this.member,
    );
    const child = spawn(argv[0]!, argv.slice(1), {
      env: { ...this.#io.env, ...env },
      stdio: ["pipe", "pipe", "inherit"],
    });
    child.stdin.on("error", () => undefined); // The child may exit without reading its input.
    child.stdin.end(JSON.stringify(request));
    const [output, failure] = await Promise.all([text(child.stdout), waitForExit(argv, child)]);
    const response = parseJson(output.split(MARK)[1]?.split("\n")[0] ?? "") as Response | undefined;
    const cause = failure?.message ?? "no response";
    return (
      response ?? {
        error: `${cause}: the command after -- must start this release of kvorumctl on the member's host`,
      }
    );
  }
}
