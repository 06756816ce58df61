import { spawn, spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { makeTempDir, trackChild } from "./cleanup.ts";

export function skipWithoutNginx(): string | false {
  return spawnSync("nginx", ["-v"]).status !== 0 && "nginx is not installed";
}

/** Runs nginx with these directives in its `http` block until the test ends. It does not wait for nginx to listen. */
export function spawnNginx(t: TestContext, directives: readonly string[]): void {
  const dir = makeTempDir("nginx");
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path tmp;`,
  );
  const http = ["access_log off; client_max_body_size 0;", ...paths, ...directives].join("\n");
  const config = `daemon off; master_process off; pid pid; events {} http { ${http} }`;
  writeFileSync(join(dir, "nginx.conf"), config);
  const nginx = spawn("nginx", ["-p", dir, "-e", "log", "-c", "nginx.conf"], { stdio: "ignore" });
  trackChild(nginx);
  t.after(() => nginx.kill("SIGKILL"));
}
