/**
 * Runs the release's artifacts on real platforms: in Debian guests under QEMU, with KVM if it works, and under
 * qemu-aarch64. Needs root on Linux x64, and Debian's debootstrap, qemu-system-x86 and qemu-user.
 *
 * Usage: `pnpm test vm [--artifacts DIRECTORY] [SCENARIO …]`. The artifacts are those of `pnpm release`, in release/ by
 * default. A scenario whose prerequisites are missing is reported as skipped.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { netnsSkipReason, UNSHARE_FLAGS } from "../harness/netns.ts";
import { prepareImage } from "./disk-image.ts";
import { createBridge } from "./guest.ts";
import { type Scenario, SCENARIOS } from "./scenarios.ts";
import { step } from "./step.ts";

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    artifacts: { type: "string", default: join(import.meta.dirname, "../../release") },
    isolated: { type: "boolean", default: false },
  },
});

function findArtifact(ending: string): string | undefined {
  const files = existsSync(values.artifacts) ? readdirSync(values.artifacts) : [];
  const file = files.find((name) => name.endsWith(ending));
  return file && resolve(values.artifacts, file);
}

async function skipReason({ programs, artifacts }: Scenario): Promise<string | false> {
  if (process.platform !== "linux" || process.arch !== "x64" || process.getuid?.() !== 0) {
    return "needs root on Linux x64";
  }
  const program = ["debootstrap", "mkfs.ext4", "ssh-keygen", "ip", ...programs].find(
    (name) => spawnSync("sh", ["-c", `command -v ${name}`]).status !== 0,
  );
  if (program !== undefined) return `needs ${program}`;
  const artifact = artifacts.find((ending) => findArtifact(ending) === undefined);
  if (artifact !== undefined) return `needs *${artifact} in ${values.artifacts}, from pnpm release`;
  return netnsSkipReason();
}

const known = SCENARIOS.map(({ name }) => name);
if (!names.every((name) => known.includes(name))) {
  console.error(`a scenario must be one of: ${known.join(", ")}`);
  process.exit(2);
}

if (values.isolated) {
  const { run, artifacts } = SCENARIOS.find(({ name }) => name === names[0])!;
  await createBridge();
  await run(...artifacts.map((ending) => findArtifact(ending)!));
  process.exit(0);
}

const counts = { passed: 0, failed: 0, skipped: 0 };
for (const scenario of SCENARIOS) {
  const { name, prepare } = scenario;
  if (names.length > 0 && !names.includes(name)) continue;
  const reason = await skipReason(scenario);
  if (reason !== false) {
    counts.skipped += 1;
    console.log(`skipped ${name}: ${reason}`);
    continue;
  }
  await step(`prepare ${name}`, () => prepareImage().then(prepare));
  // In namespaces of its own, a scenario reaches no other network and leaves no process behind.
  const self = [process.execPath, ...process.execArgv, process.argv[1]!];
  const args = [...UNSHARE_FLAGS, ...self, "--isolated", `--artifacts=${values.artifacts}`, name];
  const started = performance.now();
  const hasPassed = spawnSync("unshare", args, { stdio: "inherit" }).status === 0;
  counts[hasPassed ? "passed" : "failed"] += 1;
  const seconds = ((performance.now() - started) / 1000).toFixed(0);
  console.log(`${hasPassed ? "ok     " : "not ok "} ${name}, ${seconds} s`);
}
console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`);
process.exit(counts.failed > 0 ? 1 : 0);
