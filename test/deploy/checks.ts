/** Lists the checks of `pnpm test deploy`, with their prerequisites. */
import { accessSync, constants } from "node:fs";
import { join } from "node:path";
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

const imageSkipReason = async (): Promise<string | undefined> =>
  (await containerSkipReason()) ?? missingBinary("apt-get", "apt") ?? missingBinary("debootstrap");

let image: Promise<Image> | undefined;
const builtImage = (): Promise<Image> => (image ??= dockerfileImage());

export const listChecks = ({ quick = false, cases = "" } = {}): readonly Check[] => [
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
    run: () => checkInterruptions(route, new RegExp(cases)),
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
    skipReason: async () => (quick ? undefined : await imageSkipReason()) ?? chartSkipReason(),
    run: async () => checkChart(scenario, quick ? hostAsImage() : await builtImage()),
  })),
  { name: "alerts", skipReason: () => missingBinary("promtool", "prometheus"), run: checkAlerts },
  { name: "dashboard", skipReason: () => missingBinary("prometheus"), run: checkDashboard },
];
