/**
 * Tests the files in deploy/: the service under systemd, the image built from the sources, the Helm chart under faults,
 * and the alerts and dashboard against Prometheus. `pnpm test vm` runs Docker, Compose and a kubelet.
 *
 * Usage: `pnpm test deploy [part …]`, such as `pnpm test deploy helm`. A part whose prerequisites are
 * missing on this host is reported as skipped. With `--quick`, the chart's pods run this checkout on the host's root
 * file system, instead of the image. `--cases REGEX` selects among the interrupted migrations, as in `--cases "revert .* reboot"`.
 */
import { accessSync, constants } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { makeTempDir } from "../harness/cleanup.ts";
import { INSTALLERS, packTarball } from "../package/installed.ts";
import { checkUnit, systemdSkipReason } from "../package/systemd.ts";
import { ansibleSkipReason, checkPlaybook, checkPlaybookWithArchive } from "./ansible.ts";
import { type Image, containerSkipReason } from "./containers.ts";
import { checkEtcdImage } from "./etcd-image.ts";
import { chartSkipReason, checkChart } from "./helm/check-chart.ts";
import { checkImage } from "./image.ts";
import { dockerfileImage, hostAsImage } from "./images.ts";
import { KUBEADM_SCENARIOS, kubeadmSkipReason } from "./kubeadm/clusters.ts";
import { checkInterruptions } from "./migrate-interruptions.ts";
import { checkRollingSwitch, checkStoppedSwitch, switchSkipReason } from "./migrate-switch.ts";
import { checkAlerts, checkDashboard } from "./monitoring.ts";
import { checkSecureService } from "./secure-service.ts";

interface Check {
  readonly name: string;
  /** Returns why the part cannot run on this host, or undefined if it can. */
  readonly skipReason: () => Promise<string | undefined> | string | undefined;
  readonly run: () => Promise<void>;
}

function missingBinary(name: string, debianPackage = name): string | undefined {
  const dirs = (process.env["PATH"] ?? "").split(":");
  const isInstalled = dirs.some((dir) => {
    try {
      accessSync(join(dir, name), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
  return isInstalled ? undefined : `needs ${name} (Debian package ${debianPackage})`;
}

const { values, positionals: filters } = parseArgs({
  options: { quick: { type: "boolean", default: false }, cases: { type: "string", default: "" } },
  allowPositionals: true,
});

const imageSkipReason = async (): Promise<string | undefined> =>
  (await containerSkipReason()) ?? missingBinary("apt-get", "apt") ?? missingBinary("debootstrap");

let image: Promise<Image> | undefined;
const builtImage = (): Promise<Image> => (image ??= dockerfileImage());

const CHECKS: readonly Check[] = [
  {
    name: "systemd",
    skipReason: systemdSkipReason,
    run: async () => {
      const dir = makeTempDir("installed");
      await INSTALLERS.npm(await packTarball(), dir);
      await checkUnit(dir);
      await checkSecureService(dir);
    },
  },
  { name: "ansible", skipReason: ansibleSkipReason, run: checkPlaybook },
  { name: "ansible archive", skipReason: ansibleSkipReason, run: checkPlaybookWithArchive },
  { name: "migrate rolling", skipReason: () => switchSkipReason(7), run: checkRollingSwitch },
  { name: "migrate stopped", skipReason: () => switchSkipReason(4), run: checkStoppedSwitch },
  ...(["rolling", "stopped"] as const).map((route) => ({
    name: `interrupted ${route}`,
    skipReason: () => switchSkipReason(route === "rolling" ? 7 : 4),
    run: () => checkInterruptions(route, new RegExp(values.cases)),
  })),
  {
    name: "image",
    skipReason: imageSkipReason,
    run: async () => checkImage(await builtImage()),
  },
  {
    name: "etcd image",
    skipReason: imageSkipReason,
    run: async () => checkEtcdImage(await dockerfileImage("etcd")),
  },
  ...Object.entries(KUBEADM_SCENARIOS).map(([scenario, check]) => ({
    name: `kubeadm ${scenario}`,
    skipReason: async () => (await imageSkipReason()) ?? kubeadmSkipReason(),
    run: async () => check(await dockerfileImage("etcd")),
  })),
  ...(["guard", "lifecycle", "recovery", "variants"] as const).map((scenario) => ({
    name: `helm ${scenario}`,
    skipReason: async () =>
      (values.quick ? undefined : await imageSkipReason()) ?? chartSkipReason(),
    run: async () => checkChart(scenario, values.quick ? hostAsImage() : await builtImage()),
  })),
  { name: "alerts", skipReason: () => missingBinary("promtool", "prometheus"), run: checkAlerts },
  { name: "dashboard", skipReason: () => missingBinary("prometheus"), run: checkDashboard },
];

const counts = { passed: 0, failed: 0, skipped: 0 };
for (const { name, skipReason, run } of CHECKS) {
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
