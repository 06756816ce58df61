/** Controls the systemd service of a member on this host. */
import { execFile } from "node:child_process";
import { createHash, randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, readlink, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";
import { badFeature, commandError } from "../../../ctl-error.ts";
import { AtomicFile, syncDirectory } from "../../../io/atomic-file.ts";
import { withOsError } from "../../../io/os-error.ts";
import { DROP_IN, formatOneShot, isFromDropIn, parseSettings, type Setting } from "./unit-file.ts";

export const RUNTIME_UNITS = "/run/systemd/system";
export const ADMIN_UNITS = "/etc/systemd/system";
/** systemd stops the units that these properties list along with their unit, and does not start them again. */
const STOPPED_WITH = ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"];

/** "starting" includes a restart that is still stopping the previous process. */
export type ServiceState = "starting" | "running" | "timed-out" | "stopped";

export interface Outcome {
  readonly isOk: boolean;
  readonly lines: readonly string[];
}

export async function systemctl(...args: string[]): Promise<string> {
  try {
    return (await promisify(execFile)("systemctl", args)).stdout;
  } catch (error) {
    const { stderr = "", message } = error as Error & { stderr?: string };
    const reason = stderr.split("\n")[0] || message;
    throw commandError(`systemctl ${args.join(" ")}: ${reason}`);
  }
}

async function show(unit: string, ...names: string[]): Promise<Partial<Record<string, string>>> {
  const text = await systemctl("show", `--property=${names.join()}`, "--", unit);
  const pairs = [...text.matchAll(/^(\w+)=(.*)$/gm)];
  return Object.fromEntries(pairs.map(([, name = "", value = ""]) => [name, value]));
}

export class Service {
  readonly id: string;
  readonly settings: readonly Setting[];

  private constructor(id: string, settings: readonly Setting[]) {
    this.id = id;
    this.settings = settings;
  }

  /** Resolves an alias or a short name. */
  static async findId(unit: string): Promise<string> {
    if (!existsSync(RUNTIME_UNITS)) {
      const remedy = "start kvorum with etcd's flags and --adopt-etcd-data or --revert-to-etcd";
      throw badFeature(`this host does not run systemd: ${remedy}`);
    }
    if (process.getuid?.() !== 0) {
      throw commandError("only root can change a service: run this with sudo");
    }
    return (await show(unit, "Id"))["Id"] ?? unit;
  }

  static async load(unit: string): Promise<Service> {
    const names = ["Id", "LoadState", "FragmentPath", "DropInPaths", "NeedDaemonReload"];
    const { Id: id = unit, ...found } = await show(unit, ...names);
    if (found["LoadState"] !== "loaded" || !id.endsWith(".service")) {
      throw commandError(`${id} is not a loaded service: name etcd's with --unit`);
    }
    if (found["NeedDaemonReload"] === "yes") {
      const remedy = "review the change, and run systemctl daemon-reload";
      throw commandError(`the files of ${id} have changed on disk: ${remedy}`);
    }
    const files = [found["FragmentPath"] ?? "", ...(found["DropInPaths"] ?? "").split(" ")];
    const read = async (file: string): Promise<Setting[]> =>
      parseSettings(file, await withOsError("open", file, () => readFile(file, "utf8")));
    return new Service(id, (await Promise.all(files.filter(Boolean).map(read))).flat());
  }

  get dropInPath(): string {
    return `${ADMIN_UNITS}/${this.id}.d/${DROP_IN}`;
  }

  async getState(): Promise<ServiceState> {
    const names = ["ActiveState", "SubState", "Job", "Result", "NRestarts"];
    const { ActiveState, SubState, Job, Result, NRestarts } = await show(this.id, ...names);
    if (!Job && Result === "timeout") return "timed-out";
    // An automatic restart may be over before the next poll. `restart` has reset the counter.
    if (SubState?.startsWith("auto-restart") || Number(NRestarts) > 0) return "stopped";
    if (Job || ActiveState === "activating" || ActiveState === "deactivating") return "starting";
    return ActiveState === "active" ? "running" : "stopped";
  }

  async getPid(): Promise<string> {
    return (await show(this.id, "MainPID"))["MainPID"] ?? "0";
  }

  /** Returns the running units that stop with this one, directly or through others. */
  async listDependents(): Promise<string[]> {
    const units = new Set([this.id]);
    const running: string[] = [];
    for (const unit of units) {
      const found = await show(unit, "ActiveState", "Job", ...STOPPED_WITH);
      const isRunning = ["active", "activating", "reloading"].includes(found["ActiveState"] ?? "");
      // After a reboot, a unit may be waiting for a member that has no quorum. Stopping that member cancels its job.
      const isQueued = found["ActiveState"] === "inactive" && Boolean(found["Job"]);
      if ((isRunning || isQueued) && unit !== this.id) running.push(unit);
      // systemctl quotes a name that contains a backslash.
      for (const name of STOPPED_WITH.flatMap((key) => found[key]?.match(/\S+/g) ?? [])) {
        units.add(name.startsWith('"') ? (JSON.parse(name) as string) : name);
      }
    }
    return running.sort();
  }

  /** Returns the file name of the main process's program, or undefined if the service has no process. */
  async getProgram(): Promise<string | undefined> {
    return readlink(`/proc/${await this.getPid()}/exe`).then(
      (path) => basename(path),
      () => undefined,
    );
  }

  get #oneShotPrefix(): string {
    return `kvorum-migrate-${createHash("sha256").update(this.id).digest("hex").slice(0, 8)}-`;
  }

  /** Removes the files of `runOnce` that a killed command has left. The caller holds the host's locks. */
  async removeOneShots(): Promise<void> {
    for (const directory of [RUNTIME_UNITS, "/run"]) {
      const names = (await readdir(directory)).filter((name) =>
        name.startsWith(this.#oneShotPrefix),
      );
      for (const name of names) await rm(`${directory}/${name}`, { force: true });
    }
  }

  /** Runs `command` as the service would, while the service itself may be running. */
  async runOnce(command: string, variables: readonly string[] = []): Promise<Outcome> {
    const name = this.#oneShotPrefix + randomUUID();
    const [unitFile, outputFile] = [`${RUNTIME_UNITS}/${name}.service`, `/run/${name}.log`];
    const { User: user = "" } = await show(this.id, "User");
    const text = formatOneShot(this.settings, {
      unitId: this.id,
      user,
      command,
      outputFile,
      variables,
    });
    try {
      // The service's variables may hold secrets.
      await withOsError("write", unitFile, () => writeFile(unitFile, text, { mode: 0o600 }));
      await withOsError("write", outputFile, () => writeFile(outputFile, "", { mode: 0o600 }));
      const failure = await systemctl("start", `${name}.service`).then(
        () => undefined,
        (error: unknown) => (error as Error).message,
      );
      const output = (await readFile(outputFile, "utf8")).trimEnd() || failure;
      return { isOk: failure === undefined, lines: output?.split("\n") ?? [] };
    } finally {
      await Promise.all([unitFile, outputFile].map((path) => rm(path, { force: true })));
    }
  }

  /** The drop-in is durable before the conversion begins, because etcd cannot start afterward. */
  async writeDropIn(text: string): Promise<void> {
    const [path, directory] = [this.dropInPath, dirname(this.dropInPath)];
    await withOsError("write", path, async () => {
      await mkdir(directory, { recursive: true });
      AtomicFile.writeSync({ path, text, mode: 0o644 });
      await syncDirectory(ADMIN_UNITS);
    });
    await systemctl("daemon-reload");
  }

  async removeDropIns(): Promise<void> {
    const loaded = this.settings.filter(isFromDropIn).map(({ file }) => file);
    for (const path of new Set([this.dropInPath, ...loaded])) {
      await withOsError("remove", path, () => rm(path, { force: true }));
      // The directory stays if it has other drop-ins.
      await rmdir(dirname(path)).catch(() => undefined);
      // A drop-in that came back after a power failure would convert the data again.
      await syncDirectory(existsSync(dirname(path)) ? dirname(path) : ADMIN_UNITS);
    }
    await systemctl("daemon-reload");
  }

  /** Does not wait for the start, which for `Type=notify` ends only once the member has a quorum. */
  async restart(): Promise<void> {
    // Failed starts count against the service's start limit.
    await systemctl("reset-failed", this.id).catch(() => undefined);
    await systemctl("restart", "--no-block", this.id);
  }

  async stop(): Promise<void> {
    await systemctl("stop", this.id);
  }
}
