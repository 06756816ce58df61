import { readFileSync } from "node:fs";
import { join } from "node:path";
import { STORAGE_ENGINES, type StorageEngine } from "@kvorum/proto";
import { goTools } from "./go-tools.ts";

/** The server under test: Kvorum, or real etcd (`KVORUM_TEST_SERVER=etcd`) to validate the test itself. */
export type ServerKind = "kvorum" | "etcd";

export function serverKind(): ServerKind {
  const requested = process.env["KVORUM_TEST_SERVER"] ?? "kvorum";
  if (requested !== "kvorum" && requested !== "etcd") {
    throw new Error(`KVORUM_TEST_SERVER is "${requested}", expected kvorum or etcd`);
  }
  return requested;
}

/** The engine of the members under test: `KVORUM_TEST_ENGINE=rocksdb`. Undefined leaves the choice to the member. */
export function testEngine(): StorageEngine | undefined {
  const requested = process.env["KVORUM_TEST_ENGINE"];
  const engine = STORAGE_ENGINES.find((name) => name === requested);
  if (engine !== undefined || requested === undefined) return engine;
  throw new Error(`KVORUM_TEST_ENGINE is "${requested}", expected ${STORAGE_ENGINES.join(" or ")}`);
}

/** The flags that make a kvorumctl restore use the engine under test. */
export function engineFlags(): string[] {
  const engine = testEngine();
  return engine === undefined ? [] : [`--storage-engine=${engine}`];
}

/** `pnpm test` bundles the binaries once for all suites. A suite run on its own uses the checkout's launchers. */
export const PROGRAMS_DIR: string =
  process.env["KVORUM_TEST_PROGRAMS"] ?? join(import.meta.dirname, "../../bin");

/**
 * Returns the command line of a launcher, from the current code or from another build's `dir`. It uses the current Node
 * executable, so that PATH does not matter, with the Node flags from the launcher's shebang line.
 */
export function launcher(name: "kvorum" | "kvorumctl", dir: string = PROGRAMS_DIR): string[] {
  const file = join(dir, name);
  const [first = ""] = readFileSync(file, "utf8").split("\n", 1);
  return [process.execPath, ...(first.match(/--\S+/g) ?? []), file];
}

let etcdStandIn: string | undefined;

/** Makes this process run the Kvorum launcher in `dir` wherever it would start etcd, to compare two builds. */
export function replaceEtcd(dir: string): void {
  etcdStandIn = dir;
}

/** Returns the server's command line without flags. */
export async function serverCommand(kind: ServerKind): Promise<string[]> {
  if (kind === "kvorum") return launcher("kvorum");
  if (etcdStandIn !== undefined) return launcher("kvorum", etcdStandIn);
  const tools = await goTools("etcd");
  if (tools.skip !== false) throw new Error(tools.skip);
  return [tools.path.etcd];
}
