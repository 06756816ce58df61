/** Controls the systemd service of a member on this host. */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, readlink, rename, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { promisify } from "node:util";
import { CtlError } from "../../../ctl-error.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { syncDirectory } from "../../../io/atomic-file.ts";
import { withOsError } from "../../../io/os-error.ts";
import { DROP_IN, formatOneShot, parseSettings, type Setting } from "./unit-file.ts";

const RUNTIME_UNITS = "/run/systemd/system";
const ADMIN_UNITS = "/etc/systemd/system";

/** "starting" includes a restart that is still stopping the previous process. */
export type ServiceState = "starting" | "running" | "timed-out" | "stopped";

export interface Outcome {
  readonly isOk: boolean;
  readonly lines: readonly string[];
}

async function systemctl(...args: string[]): Promise<string> {
  try {
    return (await promisify(execFile)("systemctl", args)).stdout;
  } catch (error) {
    const { stderr = "", message } = error as Error & { stderr?: string };
    const reason = stderr.split("\n")[0] || message;
    throw new CtlError(ExitCode.error, `systemctl ${args.join(" ")}: ${reason}`);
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

  static async load(unit: string): Promise<Service> {
    if (!existsSync(RUNTIME_UNITS)) {
      const remedy = "start kvorum with etcd's flags and --adopt-etcd-data or --revert-to-etcd";
      throw new CtlError(ExitCode.badFeature, `this host does not run systemd: ${remedy}`);
    }
    if (process.getuid?.() !== 0) {
      throw new CtlError(ExitCode.error, "only root can change a service: run this with sudo");
    }
    const names = ["Id", "LoadState", "FragmentPath", "DropInPaths", "NeedDaemonReload"];
    const { Id: id = unit, ...found } = await show(unit, ...names);
    if (found["LoadState"] !== "loaded" || !id.endsWith(".service")) {
      throw new CtlError(ExitCode.error, `${id} is not a loaded service: name etcd's with --unit`);
    }
    if (found["NeedDaemonReload"] === "yes") {
      const remedy = "review the change, and run systemctl daemon-reload";
      throw new CtlError(ExitCode.error, `the files of ${id} have changed on disk: ${remedy}`);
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

  /** Returns the file name of the main process's program, or undefined if the service has no process. */
  async getProgram(): Promise<string | undefined> {
    const { MainPID: pid } = await show(this.id, "MainPID");
    return readlink(`/proc/${pid}/exe`).then(
      (path) => basename(path),
      () => undefined,
    );
  }

  /** Runs `command` as the service would, while the service itself may be running. */
  async runOnce(command: string): Promise<Outcome> {
    const name = `kvorum-migrate-${randomUUID()}`;
    const [unitFile, outputFile] = [`${RUNTIME_UNITS}/${name}.service`, `/run/${name}.log`];
    const { User: user = "" } = await show(this.id, "User");
    const text = formatOneShot(this.settings, { unitId: this.id, user, command, outputFile });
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
      await writeFile(`${path}.part`, text, { mode: 0o644, flush: true });
      await rename(`${path}.part`, path);
      for (const changed of [directory, ADMIN_UNITS]) await syncDirectory(changed);
    });
    await systemctl("daemon-reload");
  }

  async removeDropIns(paths: Iterable<string>): Promise<void> {
    for (const path of paths) {
      await withOsError("remove", path, () => rm(path, { force: true }));
      // The directory stays if it has other drop-ins.
      await rmdir(dirname(path)).catch(() => undefined);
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
