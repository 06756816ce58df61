/** Provides the directories of a pod's volumes. */
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync } from "node:fs";
import { renameSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { applyFsGroup } from "../fs-group.ts";
import { type Pod, type PodResources, readData, type Volume } from "./pod-spec.ts";

export class PodVolumes {
  readonly #pod: Pod;
  readonly #resources: PodResources;
  readonly #directories = new Map<string, string>();
  /** The data last written to each Secret volume, as JSON. */
  readonly #written = new Map<string, string>();

  constructor(pod: Pod, resources: PodResources) {
    this.#pod = pod;
    this.#resources = resources;
  }

  directoryOf(name: string): string {
    return this.#directories.get(name)!;
  }

  /** Mounts the volumes that are not mounted yet, and updates the files of Secrets. Throws if one is unavailable. */
  async sync(): Promise<void> {
    for (const volume of this.#pod.spec.volumes ?? []) {
      const { name, secret } = volume;
      if (!this.#directories.has(name)) this.#directories.set(name, await this.#mount(volume));
      if (secret !== undefined) await this.#writeSecret(name, secret);
    }
  }

  async #mount({
    name,
    emptyDir,
    hostPath,
    persistentVolumeClaim,
    secret,
  }: Volume): Promise<string> {
    if (hostPath !== undefined) {
      const path = this.#resources.hostPath!(hostPath.path);
      if (hostPath.type === "DirectoryOrCreate") mkdirSync(path, { recursive: true, mode: 0o755 });
      return path;
    }
    if (persistentVolumeClaim !== undefined) {
      const directory = await this.#resources.claim!(persistentVolumeClaim.claimName);
      // Storage drivers may ignore fsGroupChangePolicy, so assume that every mount changes the permissions.
      const fsGroup = this.#pod.spec.securityContext?.fsGroup;
      if (fsGroup !== undefined) applyFsGroup(directory, fsGroup);
      return directory;
    }
    if ((emptyDir ?? secret) === undefined) throw new Error(`volume ${name}: unsupported type`);
    const directory = makeTempDir("volume");
    chmodSync(directory, 0o777);
    return directory;
  }

  /** Like the kubelet, replaces all files at once through the symbolic link `..data`. */
  async #writeSecret(name: string, secret: NonNullable<Volume["secret"]>): Promise<void> {
    const reference = { name: secret.secretName, optional: secret.optional };
    const data = await readData(this.#resources, "secrets", reference);
    if (this.#written.get(name) === JSON.stringify(data)) return;
    this.#written.set(name, JSON.stringify(data));
    const directory = this.directoryOf(name);
    const old = readdirSync(directory);
    const version = mkdtempSync(join(directory, "..version"));
    chmodSync(version, 0o755);
    const fsGroup = this.#pod.spec.securityContext?.fsGroup;
    for (const [key, value] of Object.entries(data)) {
      const file = join(version, key);
      writeFileSync(file, value, { mode: secret.defaultMode ?? 0o644 });
      if (fsGroup === undefined) continue;
      chownSync(file, 0, fsGroup);
      chmodSync(file, statSync(file).mode | 0o440);
    }
    symlinkSync(basename(version), join(directory, "..new"));
    renameSync(join(directory, "..new"), join(directory, "..data"));
    for (const key of Object.keys(data)) {
      if (!old.includes(key)) symlinkSync(`..data/${key}`, join(directory, key));
    }
    for (const entry of old.filter((each) => each !== "..data" && !(each in data))) {
      rmSync(join(directory, entry), { recursive: true });
    }
  }
}
