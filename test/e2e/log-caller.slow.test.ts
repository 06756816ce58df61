/** The log field `caller` names the source line of the log call, in every form in which the daemon runs. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import type { startMember } from "../../packages/server/src/daemon/embed/index.ts";
import { bundlePrograms } from "../harness/bundled-programs.ts";
import { Cluster } from "../harness/cluster.ts";
import { launcher } from "../harness/server-kind.ts";

const server = join(import.meta.dirname, "../../packages/server");
const sources = readdirSync(join(server, "src"), { recursive: true, encoding: "utf8" }).map(
  (path) => join(server, "src", path),
);
const LOG_CALL = /\b(?:debug|info|warn|error|fatal)\(|\bcaptureCallSite\(/;
/** The formatter may put the message on the line after the call. */
const CALL_LINES = 2;
const READY = "ready to serve client requests";

const launchers = process.env["KVORUM_TEST_PROGRAMS"] ?? (await bundlePrograms());

/** Checks that every caller is a log call, and that the calls for `messages` contain their message. */
function assertCallers(log: readonly string[], messages: readonly string[]): void {
  const calls = new Map<string, string>();
  for (const text of log) {
    const { caller, msg } = JSON.parse(text) as { caller: string; msg: string };
    const [, directory, file, line] = /^([\w-]+)\/([\w-]+\.ts):(\d+)$/.exec(caller) ?? [];
    const paths = sources.filter((path) => path.endsWith(["", directory, file].join(sep)));
    assert.equal(paths.length, 1, `${caller} does not match exactly one source file`);
    const lines = readFileSync(paths[0]!, "utf8")
      .split("\n")
      .slice(Number(line) - 1);
    assert.match(lines[0]!, LOG_CALL, `${caller}: ${msg}`);
    calls.set(msg, lines.slice(0, CALL_LINES).join("\n"));
  }
  for (const msg of messages) assert.ok(calls.get(msg)?.includes(msg), `${msg}: ${calls.get(msg)}`);
}

const COMMANDS = {
  source: [process.execPath, "--conditions=source", join(server, "src/main.ts")],
  "the compiler's output": [process.execPath, join(server, "dist/main.js")],
  "the bundle": launcher("kvorum", launchers),
  "the bundle with its code cache": launcher("kvorum", launchers),
};

for (const [variant, command] of Object.entries(COMMANDS)) {
  test(`callers are correct in ${variant}`, async (t) => {
    const flags = { "log-level": "debug", "bcrypt-cost": "99" };
    const cluster = await Cluster.start({ size: 1, command, flags });
    t.after(() => cluster.dispose());
    const member = cluster.member(0);
    await member.stop();
    const messages = ["Running: ", "invalid bcrypt cost; using default", READY];
    assertCallers(member.log, [...messages, "received signal; shutting down"]);
  });
}

test("callers are correct in the bundled library", async () => {
  const url = pathToFileURL(join(launchers, "../dist/index.js")).href;
  const library = (await import(url)) as { startMember: typeof startMember };
  const log: string[] = [];
  const member = await library.startMember({ onLog: (line) => log.push(line) });
  await member.stop();
  assertCallers(log, [READY]);
});
