/**
 * Tests the completion scripts in real shells: types, completes and runs a line, then checks the resulting arguments.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { after, test } from "node:test";
import { shellQuote } from "@kvorum/proto/text";
import { connect, startCluster } from "../client/connect.ts";
import { runInProcess } from "../golden/programs.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Screen } from "./screen.ts";

const dir = makeTempDir("completion-shells");
const cluster = await startCluster({ after }, { size: 1 });
const SPECIAL_CHARS_KEY = `/odd $x!\`"it's"\\;(*)"`;
for (const key of ["/my dir/key", "/a:b=c@d e", "/日本 語", SPECIAL_CHARS_KEY]) {
  await connect({ after }, cluster).kv.put({ key: Buffer.from(key), value: Buffer.from("x") });
}

// A stub that delegates completion to kvorumctl and records the last argument of any other command.
const ARGS_FILE = join(dir, "arguments");
writeFileSync(
  join(dir, "kvorumctl"),
  `#!/bin/sh
[ "$1" = __complete ] && exec ${launcher("kvorumctl").map(shellQuote).join(" ")} "$@"
for last; do :; done
printf '%s\\n' "$last" >>${shellQuote(ARGS_FILE)}
`,
  { mode: 0o755 },
);
const PATH = process.env["PATH"] ?? "";
const env = {
  PATH: `${dir}${delimiter}${PATH}`,
  HOME: dir,
  LANG: "C.UTF-8",
  ETCDCTL_ENDPOINTS: cluster.endpoints,
};
const MARKER_FILE = join(dir, "evaluated");

function skipReason(shell: string): string | false {
  const isInstalled = PATH.split(delimiter).some((pathDir) => existsSync(join(pathDir, shell)));
  return !isInstalled && `${shell} is not installed`;
}

async function writeCompletionScript(shell: string): Promise<string> {
  const path = join(dir, `script.${shell === "powershell" ? "ps1" : shell}`);
  writeFileSync(path, (await runInProcess({ args: ["completion", shell], env: {} })).stdout);
  return path;
}

/** Each case is the text to type after the command name, and the last argument that the command must receive. */
const CASES: readonly (readonly [string, string])[] = [
  ["get /my\\ dir/k\t", "/my dir/key"],
  ['get "/my d\tk\t', "/my dir/key"],
  ["get /o\t", SPECIAL_CHARS_KEY],
  ['get "/odd \\$\t', SPECIAL_CHARS_KEY],
  ["get '/odd $\t", SPECIAL_CHARS_KEY],
  ["get /a:b=c@\t", "/a:b=c@d e"],
  [`'get' --sort-by "a b" --order=c\\ d /日\t`, "/日本 語"],
  ["get --order=A\t", "--order=ASCEND"],
];

/** Defines the test for a shell with a line editor. `setup` runs before the script is loaded. */
export function testShell(shell: string, args: readonly string[], setup = ""): void {
  test(`${shell} completes through quotes and escapes`, { skip: skipReason(shell) }, async (t) => {
    const screen = new Screen([shell, ...args, "-i"], { env, columns: 200 });
    t.after(() => screen.close());
    rmSync(MARKER_FILE, { force: true });
    let count = 0;
    // Wait for each prompt, so that keystrokes do not arrive before the terminal is in raw mode.
    const type = async (keys: string): Promise<void> => {
      screen.press(keys, `echo ready-${++count}\r`);
      await screen.waitForText(new RegExp(`^ready-${count}\\n.*\\S`, "m"));
    };
    await type(`cd ${dir}; ${setup}source ${await writeCompletionScript(shell)}; `);
    for (const [keys, expected] of CASES) {
      writeFileSync(ARGS_FILE, "");
      await type(`kvorumctl ${keys}; `);
      const received = await waitFor(() => readFileSync(ARGS_FILE, "utf8"), "the command to run");
      assert.equal(received, `${expected}\n`, `${keys}\n${screen.text}`);
    }
    // Ctrl-U clears the line without running it.
    const touch = "$(touch evaluated)";
    await type(`kvorumctl get --user "${touch}" "${touch}/\t\u0015`);
    await type(`kvorumctl get ${touch}/\t\u0015`);
    await type(`kvorumctl get \`touch evaluated\`/\t\u0015`);
    assert.ok(!existsSync(MARKER_FILE), "completion executed a command substitution");
  });
}

export function testPowerShell(): void {
  test("PowerShell completes through quotes and escapes", {
    skip: skipReason("pwsh"),
  }, async () => {
    const cases: readonly (readonly [string, string])[] = [
      ["get '/my dir/k", "/my dir/key"],
      ["get /my` dir/k", "/my dir/key"],
      ['get "/odd `$', SPECIAL_CHARS_KEY],
      ["get /a:b=c@", "/a:b=c@d e"],
      [`'get' --sort-by "a b" --order '' /日`, "/日本 語"],
      ["get --order=A", "--order=ASCEND"],
      [`get "$(touch ${MARKER_FILE})" /my`, ""],
      ["config set ", "auto-compaction-mode"],
    ];
    const lines = join(dir, "lines");
    writeFileSync(lines, cases.map(([line]) => `kvorumctl ${line}\n`).join(""));
    writeFileSync(ARGS_FILE, "");
    rmSync(MARKER_FILE, { force: true });
    const script = `. ${await writeCompletionScript("powershell")}
    foreach ($line in Get-Content ${lines}) {
      $found = TabExpansion2 $line $line.Length
      if ($line -match 'touch') { kvorumctl ''; continue }
      Invoke-Expression ($line.Substring(0, $found.ReplacementIndex) + $found.CompletionMatches[0].CompletionText)
    }`;
    const noTelemetry = { POWERSHELL_TELEMETRY_OPTOUT: "1", POWERSHELL_UPDATECHECK: "Off" };
    const result = await runCommand("pwsh", ["-NoProfile", "-Command", script], {
      env: minimalEnv({ ...env, ...noTelemetry, DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: "1" }),
      timeoutMs: 120_000,
    });
    assert.equal(result.stderr, "");
    assert.equal(
      readFileSync(ARGS_FILE, "utf8"),
      cases.map(([, expected]) => `${expected}\n`).join(""),
    );
    assert.ok(!existsSync(MARKER_FILE), "completion executed a command substitution");
  });
}
