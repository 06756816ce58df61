/** Follows docs/tutorial.md in one shell, and checks the output that the page shows after each block of commands. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { netnsSkipReason, UNSHARE_FLAGS } from "../harness/netns.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

const root = join(import.meta.dirname, "../..");
const page = readFileSync(join(root, "docs/tutorial.md"), "utf8");

/** The tutorial uses fixed ports, so it runs in a private network namespace. */
const skip = await netnsSkipReason();

const STEP = /^```sh\n([^`]*)^```\n(?:\n```text\n([^`]*)^```)?/gm;
const DONE = "<block done>\n";

/** Drops blank lines and column padding. */
function normalize(text: string): string {
  const lines = text.split("\n").map((line) => line.trim().replaceAll(/ +/g, " "));
  return lines.map((line) => (line === "" ? "" : `${line}\n`)).join("");
}

/** An ellipsis matches any text within a line, or any number of lines if it stands alone. */
function toPattern(shown: string): RegExp {
  const escaped = normalize(shown).replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  return new RegExp(`^${escaped.replaceAll(/^…\n/gm, "(?:.*\n)*").replaceAll("…", ".*")}$`);
}

test("the tutorial's commands succeed and print what the page shows", { skip }, async (t) => {
  const steps = [...page.matchAll(STEP)];
  assert.equal(
    steps.flatMap(([, commands, shown]) => (shown === undefined ? [commands] : [commands, shown]))
      .length,
    page.match(/^```\w/gm)?.length,
    "a code block is neither commands nor the output right after them",
  );
  const env = minimalEnv({ TMPDIR: makeTempDir("tutorial") });
  const shell = startCommand("unshare", [...UNSHARE_FLAGS, "sh", "-e"], { cwd: root, env });
  t.after(() => shell.kill("SIGKILL"));
  let output = "";
  shell.stdout?.setEncoding("utf8").on("data", (text: string) => (output += text));
  shell.stdin?.write("exec 2>&1\nip link set lo up\n");

  for (const [, commands = "", shown = ""] of steps) {
    output = "";
    // The test runner has already built Kvorum, and the namespace cannot reach a registry.
    shell.stdin?.write(`{\n${commands.replace(/^npx .*\n/m, "")}} </dev/null\nprintf '${DONE}'\n`);
    // Like a reader, this also waits for the output of background commands.
    const pattern = toPattern(shown);
    const isComplete = (): boolean => {
      if (shell.exitCode !== null) throw new PermanentError("a command failed");
      return output.includes(DONE) && pattern.test(normalize(output.replace(DONE, "")));
    };
    await waitFor(isComplete, "the output", { timeoutMs: 60_000 }).catch((error: unknown) => {
      assert.fail(`${String(error)}\n${commands}\nprinted:\n${output}\nexpected:\n${shown}`);
    });
  }
});
