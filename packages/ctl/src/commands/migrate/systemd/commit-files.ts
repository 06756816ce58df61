/** The record of a host's commit, and the units through which systemd runs it. See docs/internals/switch.md. */
import { mkdir, readFile, realpath, rm, rmdir, symlink } from "node:fs/promises";
import { dirname } from "node:path";
import { commandError } from "../../../ctl-error.ts";
import { AtomicFile, syncDirectory } from "../../../io/atomic-file.ts";
import type { Identity } from "./host.ts";
import { ADMIN_UNITS, RUNTIME_UNITS, systemctl } from "./service.ts";

export type Direction = "switch" | "revert";

/** The commit needs nothing else, so it repeats no check that depends on a peer. */
export interface CommitRecord {
  readonly format: 1;
  readonly direction: Direction;
  readonly identity: Identity | undefined;
  /** Kvorum's `ExecStart`. It is absent if a revert has nothing to convert. */
  readonly command: string | undefined;
  readonly dataDir: string | undefined;
  /** The running units that stop with the service. */
  readonly dependents: readonly string[];
  /** The URLs at which etcd has rejected a client without a certificate. */
  readonly protectedUrls: readonly string[];
  /** The peer URLs of the members that must stop before this one goes back. */
  readonly awaitedPeers?: readonly string[] | undefined;
}

export interface CommitResult {
  readonly error?: string;
  readonly lines?: readonly string[];
}

interface Contents {
  readonly record: CommitRecord;
  readonly prepared: { readonly fingerprint: string; readonly record: CommitRecord };
  readonly result: CommitResult;
  readonly abort: true;
}

const writeDurably = (path: string, text: string): Promise<void> =>
  AtomicFile.write(path, (file) => file.append(text));

const quoteWord = (word: string): string =>
  /^[\w/.=@-]+$/.test(word) ? word : JSON.stringify(word).replaceAll(/[%$]/g, "$&$&");

function formatUnit(conditions: readonly string[], argv: readonly string[]): string {
  const lines = [
    "[Unit]",
    "Description=Finish kvorumctl migrate switch or revert",
    "DefaultDependencies=no",
    "CollectMode=inactive-or-failed",
    "After=basic.target remote-fs.target network-online.target",
    "Conflicts=shutdown.target",
    "Before=shutdown.target",
    ...conditions.map((path) => `ConditionPathExists=${path}`),
    "[Service]",
    "Type=oneshot",
    `ExecStart=${argv.map(quoteWord).join(" ")}`,
  ];
  return `${lines.join("\n")}\n`;
}

export class CommitFiles {
  readonly unit: string;
  readonly #bootUnit: string;
  readonly #bootLink: string;
  readonly #serviceId: string;
  readonly #name: string;

  constructor(serviceId: string) {
    this.#serviceId = serviceId;
    this.#name = serviceId
      .replace(/\.service$/, "")
      .replaceAll(/[^a-z\d.-]/gi, (character) => `_${character.charCodeAt(0).toString(16)}`);
    this.unit = `kvorum-commit-${this.#name}.service`;
    this.#bootUnit = `kvorum-resume-${this.#name}.service`;
    this.#bootLink = `${ADMIN_UNITS}/${serviceId}.wants/${this.#bootUnit}`;
  }

  path(kind: keyof Contents | "command-lock" | "commit-lock"): string {
    return kind === "record"
      ? `${ADMIN_UNITS}/kvorum-commit-${this.#name}.json`
      : `/run/kvorum-migrate/${this.#name}.${kind}`;
  }

  async read<K extends keyof Contents>(kind: K): Promise<Contents[K] | undefined> {
    try {
      const value = JSON.parse(await readFile(this.path(kind), "utf8")) as { format?: number };
      if (kind === "record" && value.format !== 1) throw new Error("unknown format");
      return value as Contents[K];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw commandError(
        `cannot read ${this.path(kind)}: use the release that wrote it, or delete it`,
      );
    }
  }

  write<K extends keyof Contents>(kind: K, value: Contents[K]): Promise<void> {
    return writeDurably(this.path(kind), JSON.stringify(value));
  }

  /** Replaces any earlier commit. The caller holds both locks. */
  async install(record: CommitRecord): Promise<void> {
    for (const unit of (await this.read("record")) ? [this.unit, this.#bootUnit] : []) {
      // A unit that has ended is no longer loaded.
      await systemctl("stop", unit).catch(() => undefined);
    }
    for (const kind of ["prepared", "result", "abort"] as const) {
      await rm(this.path(kind), { force: true });
    }
    const program = [process.execPath, await realpath(process.argv[1]!)];
    const argv = [
      ...program,
      "migrate",
      record.direction,
      "--step=finish",
      `--unit=${this.#serviceId}`,
    ];
    const runtimeUnit = `${RUNTIME_UNITS}/${this.unit}`;
    await writeDurably(runtimeUnit, formatUnit([], argv));
    // Every start of the service pulls this unit in, but only a reboot removes the other one and keeps the record.
    const conditions = [this.path("record"), `!${runtimeUnit}`];
    await writeDurably(`${ADMIN_UNITS}/${this.#bootUnit}`, formatUnit(conditions, argv));
    await mkdir(dirname(this.#bootLink), { recursive: true });
    await rm(this.#bootLink, { force: true });
    await symlink(`../${this.#bootUnit}`, this.#bootLink);
    await syncDirectory(dirname(this.#bootLink));
    await this.write("record", record);
  }

  async remove(): Promise<void> {
    const units = [`${ADMIN_UNITS}/${this.#bootUnit}`, `${RUNTIME_UNITS}/${this.unit}`];
    for (const path of [this.path("record"), this.#bootLink, ...units]) {
      await rm(path, { force: true });
    }
    // The directory stays if it has other links.
    await rmdir(dirname(this.#bootLink)).catch(() => undefined);
    await syncDirectory(ADMIN_UNITS);
  }
}
