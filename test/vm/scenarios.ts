/** Lists the scenarios of `pnpm test vm`, with their prerequisites. */
import { findPrograms } from "../safeguards/programs.ts";
import { checkArm64 } from "./arm64.ts";
import { checkDocker } from "./docker.ts";
import { checkEtcdTakeover } from "./etcd-takeover.ts";
import { checkKubernetes } from "./kubernetes.ts";
import { checkMemoryLimit } from "./memory.ts";
import { installKubernetes } from "./node.ts";
import { checkPackageLifecycle } from "./package-lifecycle.ts";
import { checkSafeguards } from "./safeguards.ts";
import { checkStaticPod, findKubelet } from "./static-pod.ts";

export interface Scenario {
  readonly name: string;
  readonly programs: readonly string[];
  /** The endings of the names of the artifacts that `run` takes. */
  readonly artifacts: readonly string[];
  /** Fetches further inputs while the network is still reachable. */
  readonly prepare?: () => Promise<unknown>;
  readonly run: (...artifacts: string[]) => Promise<void>;
}

const QEMU = ["qemu-system-x86_64", "ssh"];
const DEB = "_amd64.deb";
const X64 = "-linux-x64.tar.gz";
const ARM64 = "-linux-arm64.tar.gz";

export const SCENARIOS: readonly Scenario[] = [
  {
    name: "systemd",
    programs: [...QEMU, "dpkg-deb"],
    artifacts: [DEB],
    run: checkPackageLifecycle,
  },
  { name: "takeover", programs: QEMU, artifacts: [DEB], run: checkEtcdTakeover },
  { name: "arm64", programs: ["qemu-aarch64"], artifacts: [X64, ARM64], run: checkArm64 },
  { name: "docker", programs: QEMU, artifacts: [X64], run: checkDocker },
  { name: "memory", programs: QEMU, artifacts: [X64], run: checkMemoryLimit },
  {
    name: "safeguards",
    programs: [...QEMU, "go", "micromamba"],
    artifacts: [X64],
    prepare: findPrograms,
    run: checkSafeguards,
  },
  {
    name: "kubelet",
    programs: [...QEMU, "micromamba"],
    artifacts: [X64],
    prepare: findKubelet,
    run: checkStaticPod,
  },
  {
    name: "kubernetes",
    programs: [...QEMU, "micromamba"],
    artifacts: [X64],
    prepare: installKubernetes,
    run: checkKubernetes,
  },
];
