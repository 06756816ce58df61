/** Rehearses a restore on a workstation that also has the context of production. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { createClient } from "@kvorum/client";
import { makeTempDir } from "../harness/cleanup.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { type Pairs, readPairs } from "./contents.ts";

/** Only rehearsals have this key. */
export const REHEARSAL_KEY = "/app/rehearsal";

interface Report extends Record<"endpoint" | "cacert" | "cert" | "key", string> {
  readonly revision: number;
  readonly keys: number;
  readonly verified?: true;
}

export interface Rehearsed extends Pick<Report, "revision" | "keys" | "verified"> {
  /** The copy's keys and its root's credentials. Both are absent with `--verify`. */
  readonly pairs?: Pairs;
  readonly credentials?: { readonly cert: Buffer; readonly key: Buffer };
}

async function useCopy(report: Report): Promise<Rehearsed> {
  const credentials = { cert: readFileSync(report.cert), key: readFileSync(report.key) };
  const tls = { ...credentials, ca: readFileSync(report.cacert) };
  const client = createClient({ endpoints: [report.endpoint], tls, commandTimeoutMs: 60_000 });
  try {
    const pairs = await readPairs(client);
    await client.kv.put({ key: REHEARSAL_KEY, value: "written" });
    assert.equal((await client.backup.status()).status!.enabled, false, "the copy archives");
    return { ...report, pairs, credentials };
  } finally {
    client.close();
  }
}

/** Runs `kvorum dev --restore`, writes to the copy if it serves, and checks that it leaves nothing behind. */
export async function rehearse(workstation: string, args: readonly string[]): Promise<Rehearsed> {
  const tmp = makeTempDir("rehearsal");
  const env = minimalEnv({ TMPDIR: tmp, KVORUMCTL_CONTEXTS: join(workstation, "contexts.json") });
  const [program = "", ...rest] = [
    ...launcher("kvorum"),
    "dev",
    "-w",
    "json",
    "--restore",
    ...args,
  ];
  const child = startCommand(program, rest, { env, cwd: workstation });
  const [stderr, exited] = [child.stderr!.toArray(), once(child, "exit")];
  let result: Rehearsed | undefined;
  for await (const line of createInterface({ input: child.stdout! })) {
    const report = JSON.parse(line) as Report;
    result = report.verified ? report : await useCopy(report).finally(() => child.kill());
  }
  const failure = `the rehearsal of ${args.join(" ")} failed: ${(await stderr).join("")}`;
  const [code] = (await exited) as [number | null];
  assert.ok(result !== undefined && (code === 0 || !result.verified), failure);
  assert.deepEqual(
    readdirSync(tmp).filter((name) => name.startsWith("kvorum-rehearsal")),
    [],
  );
  return result;
}
