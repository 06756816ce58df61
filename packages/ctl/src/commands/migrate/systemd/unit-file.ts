/** Reads the settings of etcd's systemd service, and derives the units that run another program with them. */
import { basename } from "node:path";

export interface Setting {
  readonly key: string;
  /** As written, with its quotes, variables and specifiers. */
  readonly value: string;
  readonly file: string;
}

/** The name sorts after those of other drop-ins, such as the override.conf of `systemctl edit`. */
export const DROP_IN = "zz-kvorum.conf";
/** The manual of 0.4.0 had operators write the second one. */
const DROP_INS: ReadonlySet<string> = new Set([DROP_IN, "kvorum.conf"]);

/** These control the service's lifecycle and output, so a copy that runs once must not inherit them. */
const LIFECYCLE_KEYS =
  /^(?:Exec(?:Start|Stop|Reload|Condition)|Restart|Timeout|Watchdog|Standard|StartLimit)|^(?:Type|ExitType|PIDFile|BusName|Sockets|RemainAfterExit|SuccessExitStatus|RuntimeMaxSec)$|Action$/;
/** A word of a command line that names etcd, and is neither a flag nor a variable assignment. */
const ETCD_WORD = /(?<=^[-+!:]*|[\s"'])(?:\/[^\s"'=]*\/|\/)?etcd[\w.-]*(?=$|[\s"'])/;
const KVORUM_WORD = /(?<=^|[\s"'/])kvorum(?=$|[\s"'])/;

/** Returns the settings of the [Service] sections in the order in which systemd applies them. */
export function parseSettings(file: string, text: string): Setting[] {
  const lines = text
    .split(/\r?\n/)
    .filter((line) => !/^\s*[#;]/.test(line))
    .join("\n")
    .replaceAll(/(?<!\\)((?:\\\\)*)\\\n/g, "$1 ")
    .split("\n");
  const settings: Setting[] = [];
  let section = "";
  for (const line of lines.map((each) => each.trim())) {
    if (line.startsWith("[")) section = line;
    const [, key, value = ""] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? [];
    if (key !== undefined && section === "[Service]") settings.push({ key, value, file });
  }
  return settings;
}

export const isFromDropIn = ({ file }: Setting): boolean => DROP_INS.has(basename(file));

export const findLast = (settings: readonly Setting[], key: string): Setting | undefined =>
  settings.findLast((setting) => setting.key === key);

export const isNotifyService = (settings: readonly Setting[]): boolean =>
  findLast(settings, "Type")?.value.startsWith("notify") === true;

export const findEtcd = (command: string): string | undefined => ETCD_WORD.exec(command)?.[0];

/** Returns undefined if the command does not name etcd, or overrides its `argv[0]`. */
export function replaceEtcd(command: string, program: string): string | undefined {
  if (/^[-+!:]*@/.test(command) || !ETCD_WORD.test(command)) return undefined;
  return command.replace(ETCD_WORD, () => program);
}

/** Flags go directly after the program, because the rest may be inside a shell's quotes. */
export const withEtcdFlags = (command: string, flags: string): string =>
  command.replace(ETCD_WORD, (word) => `${word} ${flags}`);

export const namesKvorum = (command: string): boolean => KVORUM_WORD.test(command);

export const withKvorumFlags = (command: string, flags: string): string =>
  command.replace(KVORUM_WORD, (word) => `${word} ${flags}`);

/**
 * V8 compiles code at run time, so it needs memory that is writable and executable. A filter that was written for etcd may
 * deny a call that no dry run makes, which must then fail instead of killing the member.
 */
function adaptSandbox(settings: readonly Setting[]): string[] {
  const action = findLast(settings, "SystemCallErrorNumber")?.value || "kill";
  const isKilling = findLast(settings, "SystemCallFilter") !== undefined && action === "kill";
  return [
    ...(findLast(settings, "MemoryDenyWriteExecute") ? ["MemoryDenyWriteExecute=no"] : []),
    ...(isKilling ? ["SystemCallErrorNumber=EPERM"] : []),
  ];
}

export function formatDropIn(settings: readonly Setting[], command: string): string {
  const lines = [
    "# Written by kvorumctl migrate switch. Until the migration is finalized, kvorumctl migrate revert removes it.",
    "[Service]",
    "ExecStart=",
    `ExecStart=${command}`,
    "TimeoutStartSec=infinity",
    // A member that was removed or is fenced can never start again.
    "RestartPreventExitStatus=0 78",
    ...adaptSandbox(settings),
  ];
  return `${lines.join("\n")}\n`;
}

/** Expands the specifiers that stand for the unit's name, because a copy has another one. */
function expandNames(value: string, unitId: string): string {
  const name = unitId.replace(/\.service$/, "");
  const [prefix = "", instance = ""] = name.split("@");
  const parts: Record<string, string> = { p: prefix, i: instance, j: prefix.split("-").at(-1)! };
  return value.replaceAll(/%(.)/g, (specifier, letter: string) => {
    if (letter === "n") return unitId;
    if (letter === "N") return name;
    const part = parts[letter.toLowerCase()];
    if (part === undefined) return specifier;
    if (letter === letter.toLowerCase()) return part;
    return part
      .replaceAll("-", "/")
      .replaceAll(/\\x(\w\w)/g, (_escape, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  });
}

export interface OneShot {
  readonly unitId: string;
  /** The user that systemd chose, which for `DynamicUser=` follows from the unit's name. */
  readonly user: string;
  readonly command: string;
  readonly outputFile: string;
  readonly variables?: readonly string[];
}

/** Returns a unit that runs `command` once, with the service's user, variables, limits and sandbox. */
export function formatOneShot(settings: readonly Setting[], run: OneShot): string {
  const inherited = settings.filter(({ key }) => !LIFECYCLE_KEYS.test(key));
  const lines = [
    "[Unit]",
    "DefaultDependencies=no",
    "CollectMode=inactive-or-failed",
    "[Service]",
    ...inherited.map(({ key, value }) => `${key}=${expandNames(value, run.unitId)}`),
    ...(run.variables ?? []).map((assignment) => `Environment=${assignment}`),
    ...(run.user === "" ? [] : [`User=${run.user}`]),
    ...(isNotifyService(settings) ? ["NotifyAccess=main"] : []),
    ...adaptSandbox(settings),
    // The running service still uses these directories.
    "RuntimeDirectoryPreserve=yes",
    "Type=oneshot",
    `StandardOutput=file:${run.outputFile}`,
    "StandardError=inherit",
    // The prefix "-" would hide a failure.
    `ExecStart=${expandNames(run.command.replace(/^([+!:]*)-/, "$1"), run.unitId)}`,
  ];
  return `${lines.join("\n")}\n`;
}
