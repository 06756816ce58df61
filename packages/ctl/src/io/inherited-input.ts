/** Recovers from /proc what this process was started with, and what Node.js would not pass on to a child. */
import { isUtf8 } from "node:buffer";
import { lstatSync, readdirSync, readlinkSync } from "node:fs";
import { attempt } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { readProc } from "@kvorum/proto/unix";

/** At startup, libuv marks the descriptors up to this one close-on-exec, and those that follow it without a gap. */
const LAST_MARKED_DESCRIPTOR = 15;
const ACCESS_BITS = 0o600;
/** The archive's launcher saves here what its shell drops or resets: entries that end with NUL, in base64. */
const ORIGINAL_VARIABLES = "KVORUM_ORIGINAL_VARIABLES";

interface Descriptor {
  readonly fd: number;
  readonly target: string;
  readonly access: number;
}

function listDescriptors(pid: number | "self"): Descriptor[] {
  const directory = `/proc/${pid}/fd`;
  const describe = (name: string): Descriptor[] => {
    const path = `${directory}/${name}`;
    const access = lstatSync(path).mode & ACCESS_BITS;
    return [{ fd: Number(name), target: readlinkSync(path), access }];
  };
  const names = attempt(() => readdirSync(directory)) ?? [];
  return names
    .flatMap((name) => attempt(() => describe(name)) ?? [])
    .toSorted((a, b) => a.fd - b.fd);
}

let isReserved = false;

/** Keeps programs from inheriting a stdin that this process reads ahead, because each would get only a part of it. */
export function reserveStdin(): void {
  isReserved = true;
}

export const isStdinReserved = (): boolean => isReserved;

let inherited: readonly number[] | undefined;

/**
 * Returns the inherited descriptors above 2 that libuv has marked close-on-exec. Node.js fills the gaps between them with
 * those of its event loops: anonymous inodes, and pipes of which it has both ends. The job server of make is also such a
 * pipe, but the parent has it too.
 */
export function findInheritedDescriptors(): readonly number[] {
  if (inherited !== undefined) return inherited;
  const own = listDescriptors("self");
  const parents = new Set(listDescriptors(process.ppid).map(({ target }) => target));
  const isOfNode = ({ target, access }: Descriptor): boolean =>
    target.startsWith("anon_inode:") ||
    (target.startsWith("pipe:") &&
      !parents.has(target) &&
      own.some((other) => other.target === target && other.access !== access));
  const end =
    own.find((each) => each.fd > LAST_MARKED_DESCRIPTOR && isOfNode(each))?.fd ??
    LAST_MARKED_DESCRIPTOR + 1;
  inherited = own
    .filter((each) => each.fd > 2 && each.fd < end && !isOfNode(each))
    .map(({ fd }) => fd);
  return inherited;
}

/** Returns `NAME=value` for each variable. One that Node.js could not decode has its original bytes, unless it was changed. */
export function encodeEnvironment(env: NodeJS.ProcessEnv): Buffer[] {
  const entries = new Map<string, Buffer>();
  const { [ORIGINAL_VARIABLES]: saved = "", ...variables } = env;
  for (const text of Buffer.from(saved, "base64").toString("latin1").split("\0").slice(0, -1)) {
    const bytes = Buffer.from(text, "latin1");
    variables[text.slice(0, text.indexOf("="))] = undefined;
    entries.set(bytes.toString(), bytes);
  }
  for (const [name, value] of Object.entries(variables)) {
    if (value !== undefined) entries.set(`${name}=${value}`, toBytes(`${name}=${value}`));
  }
  const originals = readProc("self", "environ").split("\0");
  for (const text of originals) {
    const bytes = Buffer.from(text, "latin1");
    if (isUtf8(bytes)) continue;
    // Node.js hides a variable whose name it cannot decode.
    const isHidden = !isUtf8(bytes.subarray(0, bytes.indexOf("=")));
    if (isHidden || entries.has(bytes.toString())) entries.set(bytes.toString(), bytes);
  }
  return [...entries.values()];
}
