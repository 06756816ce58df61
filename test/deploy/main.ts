/**
 * Tests the files in deploy/: the service under systemd, the image built from the sources, the Helm chart under faults,
 * and the alerts and dashboard against Prometheus. `pnpm test vm` runs Docker, Compose and a kubelet.
 *
 * Usage: `pnpm test deploy [part …]`, such as `pnpm test deploy helm`. A part whose prerequisites are
 * missing on this host is reported as skipped. With `--quick`, the chart's pods run this checkout on the host's root
 * file system, instead of the image. `--cases REGEX` selects among the interrupted migrations, as in `--cases "revert .* reboot"`.
 */
import { parseArgs } from "node:util";
import { listChecks } from "./checks.ts";

const { values, positionals: filters } = parseArgs({
  options: { quick: { type: "boolean", default: false }, cases: { type: "string", default: "" } },
  allowPositionals: true,
});

const counts = { passed: 0, failed: 0, skipped: 0 };
for (const { name, skipReason, run } of listChecks(values)) {
  if (filters.length > 0 && !filters.some((part) => name.includes(part))) continue;
  const reason = await skipReason();
  if (reason !== undefined) {
    counts.skipped += 1;
    console.log(`skipped ${name}: ${reason}`);
    continue;
  }
  const started = performance.now();
  try {
    await run();
    counts.passed += 1;
    console.log(`ok      ${name}, ${((performance.now() - started) / 1000).toFixed(0)} s`);
  } catch (error) {
    counts.failed += 1;
    console.log(`not ok  ${name}\n${error instanceof Error ? error.message : String(error)}`);
  }
}
console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`);
process.exit(counts.failed > 0 || counts.passed + counts.skipped === 0 ? 1 : 0);
