/**
 * Runs a file of command lines with one build's kvorumctl against that build's daemon. kvorumctl runs in this process,
 * because starting it would take most of the time.
 *
 *     LINE +json     also runs with `-w json` and with `-o json`
 *     LINE < FILE    reads the file from stdin
 *     ~ LINE         repeats until it succeeds
 *     NAME= LINE     sets $NAME to the ID that it prints
 *     stop           stops the member
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pathToFileURL } from "node:url";
import type { Io } from "@kvorum/ctl";
import { freePorts } from "../../harness/free-ports.ts";
import type { Member } from "../../harness/member.ts";
import { OperatorHost } from "../../harness/operator-host.ts";
import { minimalEnv } from "../../harness/run-command.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { describeOutcome } from "./outcome.ts";

export const SESSIONS = ["plain", "secure"] as const;
export type Session = (typeof SESSIONS)[number];

export interface Build {
  readonly run: (io: Io) => Promise<number>;
  /** The directory of the launchers. Undefined for the current build. */
  readonly bin?: string;
}

export interface Result {
  readonly facts: readonly string[];
  readonly stderr: string;
}

const FILES = {
  "txn.txt": 'value("lock") = "free"\n\nput lock mine\n\nget greeting\n\n',
  ".env": "COLOR=red\n",
  "password.txt": "secret\n",
};
/** A group of commands prints its help for an unknown subcommand. */
const UNKNOWN = /unknown (?:command|flag|shorthand)|^Available Commands:|^COMMANDS:/m;

export const splitWords = (line: string): string[] =>
  (line.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^'(.*)'$/, "$1"));

export function readSession(session: Session): string[] {
  return readFileSync(join(import.meta.dirname, `${session}.txt`), "utf8")
    .split("\n")
    .filter((line) => /^[^#]/.test(line))
    .flatMap((line) =>
      line.endsWith(" +json")
        ? ["", " -w json", " -o json"].map((flag) => line.replace(" +json", flag))
        : line,
    );
}

async function runCtl({ run }: Build, host: OperatorHost, line: string) {
  const [command = "", input = ""] = line.split(" < ");
  const output = { stdout: "", stderr: "" };
  const plain = new Proxy({}, { get: (_style, name) => (name === "then" ? undefined : String) });
  const loadStyle = () => Promise.resolve(plain as never);
  const status = await run({
    args: splitWords(command),
    env: minimalEnv({ KVORUMCTL_CONTEXTS: host.contextsFile, HOME: host.dir, EDITOR: "true" }),
    stdin: Readable.from(existsSync(input) ? [readFileSync(input)] : []),
    stdinIsTerminal: false,
    stdoutIsTerminal: false,
    stderrIsTTY: false,
    out: (data) => void (output.stdout += Buffer.from(data).toString()),
    err: (text) => void (output.stderr += text),
    flush: () => Promise.resolve(),
    loadStyle,
  });
  return { status, ...output, isUnknown: UNKNOWN.test(output.stderr + output.stdout) };
}

async function spawnMember(
  host: OperatorHost,
  session: Session,
  [client, peer]: readonly string[],
): Promise<Member> {
  const flags = [
    "--name=m0",
    "--data-dir=data",
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
  ];
  if (session === "plain") {
    flags.push(`--backup-to=${pathToFileURL(host.dir).href}/archive`);
    return host.spawnMember("m0", [...flags, `--initial-cluster=m0=${peer}`, "--bcrypt-cost=4"]);
  }
  const { code, stderr } = await host.run("kvorum", ["init", "--config-file=m0.yml", ...flags]);
  assert.equal(code, 0, stderr);
  return host.spawnMember("m0", ["--config-file=m0.yml"]);
}

/** Resolves to the results by command line, without the lines whose command or flags the build lacks. */
export async function runSession(build: Build, session: Session): Promise<Map<string, Result>> {
  const results = new Map<string, Result>();
  const host = Object.assign(new OperatorHost(), { bin: build.bin });
  const scheme = session === "plain" ? "http" : "https";
  const urls = (await freePorts(3)).map((port) => `${scheme}://127.0.0.1:${port}`);
  const variables = new Map([
    ["$ENDPOINT", urls[0]],
    ["$PEER", urls[2]],
  ]);
  const member = await spawnMember(host, session, urls);
  const previousDir = process.cwd();
  process.chdir(host.dir);
  try {
    for (const [name, text] of Object.entries(FILES)) writeFileSync(name, text);
    await member.ready();
    for (const step of readSession(session)) {
      if (step === "stop") {
        await member.stop();
        continue;
      }
      const [, repeats, variable, line = ""] = /^(?:(~) |(\w+)= )?(.*)/.exec(step)!;
      assert.ok(!results.has(line), `${session}.txt repeats "${line}"`);
      const needsEndpoint = session === "plain" && !/context|--data-dir|--snapshot/.test(line);
      const flags = `--dial-timeout=20s --command-timeout=20s ${needsEndpoint ? "--endpoints=$ENDPOINT" : ""}`;
      const text = `${line.startsWith("context") ? "" : flags} ${line}`.replaceAll(
        /\$[A-Z]+/g,
        (name) => variables.get(name) ?? name,
      );
      const { status, stdout, stderr, isUnknown } = await waitFor(
        async () => {
          const result = await runCtl(build, host, text);
          assert.ok(
            !repeats || result.isUnknown || result.status === 0,
            result.stdout + result.stderr,
          );
          return result;
        },
        line,
        { timeoutMs: 90_000, intervalMs: 250 },
      );
      if (variable) variables.set(`$${variable}`, /\b[0-9a-f]{10,16}\b/.exec(stdout)?.[0]);
      if (!isUnknown) results.set(line, { facts: describeOutcome(line, status, stdout), stderr });
    }
    return results;
  } finally {
    process.chdir(previousDir);
    if (member.running) await member.kill();
  }
}
