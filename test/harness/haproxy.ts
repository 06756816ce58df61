import { spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { makeTempDir, trackChild } from "./cleanup.ts";

export function skipWithoutHaproxy(): string | false {
  return spawnSync("haproxy", ["-v"]).status !== 0 && "HAProxy is not installed";
}

/** Runs HAProxy in HTTP mode until the test ends. The lines continue its `defaults` section. It does not wait for HAProxy to listen. */
export function spawnHaproxy(t: TestContext, lines: readonly string[]): void {
  const file = join(makeTempDir("haproxy"), "haproxy.cfg");
  writeFileSync(file, ["global", "maxconn 500", "defaults", "mode http", ...lines, ""].join("\n"));
  const haproxy = spawn("haproxy", ["-db", "-f", file], { stdio: "ignore" });
  trackChild(haproxy);
  t.after(() => haproxy.kill("SIGKILL"));
}
