/** Finds a member of Kvorum or etcd that stores data on a given file system. It needs no help from the member. */
import { readdir, readFile, readlink, realpath, stat, statfs } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";

const WAL_SEGMENT = /(?:^|\/)[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;
const STORE_FILE = /\/member\/(?:snap\/db|store-[0-9a-f]+\/LOCK)$/;
/** Arguments end with a space instead of NUL once a member has hidden its secrets. */
const PROGRAM = /(?:^|\/)(?:etcd|kvorum)(?:\.[cm]?js)?(?:[\0 ]|$)/;
const DIRECTORY_FLAG = /[\0 ]--?(?:data|wal)-dir[=\0 ]([^\0 ]+)/g;
const USUAL_DATA_DIRECTORIES = ["/var/lib/kvorum/data", "/var/lib/etcd", "/var/lib/etcd/default"];
/** The magic numbers of btrfs, ZFS and overlayfs, on which several devices draw on the same free space. */
const POOLED_TYPES: ReadonlySet<number> = new Set([0x9123683e, 0x2fc12fc1, 0x794c7630]);
/** Two measurements of one pool differ by the writes between them. */
const POOL_TOLERANCE_BYTES = 4 * 1024 * 1024;

const ignore = (): undefined => undefined;
const readText = (path: string): Promise<string> => readFile(path, "utf8").catch(() => "");

async function deviceOf(path: string): Promise<bigint | undefined> {
  return (await stat(path, { bigint: true }).catch(ignore))?.dev;
}

async function sharesSpace(a: string, b: string): Promise<boolean> {
  const device = await deviceOf(b);
  if (device === undefined) return false;
  if (device === (await deviceOf(a))) return true;
  const [first, second] = await Promise.all([a, b].map((path) => statfs(path).catch(ignore)));
  if (first === undefined || second === undefined) return false;
  const difference = Math.abs(first.bavail * first.bsize - second.bavail * second.bsize);
  const isPooled = POOLED_TYPES.has(first.type) || POOLED_TYPES.has(second.type);
  return isPooled && difference <= POOL_TOLERANCE_BYTES;
}

function ancestorsOf(path: string): string[] {
  return path === dirname(path) ? [path] : [path, ...ancestorsOf(dirname(path))];
}

/** Omits a mount that a later one covers. The devices match those of locks, which stat(2) does not on btrfs. */
async function listMounts(): Promise<{ device: string; point: string }[]> {
  const devices = new Map<string, string>();
  for (const line of (await readText("/proc/self/mountinfo")).split("\n")) {
    const [, , device = "", , point = ""] = line.split(" ");
    devices.set(point.replaceAll("\\040", " "), device);
  }
  return Array.from(devices, ([point, device]) => ({ device, point }));
}

/** Every member locks its store. Resolves to the devices of each process's locks, such as `8:1`. */
async function readLockHolders(): Promise<Map<number, string[]>> {
  const holders = new Map<number, string[]>();
  const locks = (await readText("/proc/locks")).matchAll(/ (\d+) ([0-9a-f]+):([0-9a-f]+):\d+ /g);
  for (const [, pid, major, minor] of locks) {
    const device = [major, minor].map((hex) => Number(`0x${hex}`)).join(":");
    holders.set(Number(pid), [...(holders.get(Number(pid)) ?? []), device]);
  }
  return holders;
}

/**
 * Resolves to a member's descriptors of its WAL and its store, which lead to the files in any mount namespace. Resolves
 * to undefined if the process belongs to another user.
 */
async function listMemberFiles(pid: number): Promise<string[] | undefined> {
  let wal: string | undefined;
  let store: string | undefined;
  let isReadable = false;
  for (const name of (await readdir(`/proc/${pid}/fd`).catch(ignore)) ?? []) {
    const descriptor = `/proc/${pid}/fd/${name}`;
    const target = await readlink(descriptor).catch(() => "");
    isReadable ||= target !== "";
    if (WAL_SEGMENT.test(target)) wal = descriptor;
    if (STORE_FILE.test(target)) store = descriptor;
    if (wal !== undefined && store !== undefined) return [wal, store];
  }
  return isReadable ? [] : undefined;
}

/** Judges another user's process by its command line and its locks, which are public. */
async function isOtherUsersMember(pid: number, locked: string[], path: string): Promise<boolean> {
  const commandLine = await readText(`/proc/${pid}/cmdline`);
  if (!PROGRAM.test(commandLine)) return false;
  for (const { device, point } of await listMounts()) {
    if (locked.includes(device) && (await sharesSpace(path, point))) return true;
  }
  for (const [, directory = ""] of commandLine.matchAll(DIRECTORY_FLAG)) {
    if (isAbsolute(directory) && (await sharesSpace(path, directory))) return true;
  }
  return false;
}

/** Resolves to the process ID of a member on the file system of `path`. Only Linux reveals it. */
export async function findMemberProcess(
  path: string,
  includesSelf: boolean,
): Promise<number | undefined> {
  for (const [pid, locked] of await readLockHolders()) {
    if (pid === process.pid && !includesSelf) continue;
    const files = await listMemberFiles(pid);
    if (files === undefined && (await isOtherUsersMember(pid, locked, path))) return pid;
    for (const file of files ?? []) if (await sharesSpace(path, file)) return pid;
  }
  return undefined;
}

async function holdsMember(directory: string, path: string): Promise<boolean> {
  const names = (await readdir(directory).catch(ignore)) ?? [];
  if (names.some((name) => WAL_SEGMENT.test(name))) return sharesSpace(path, directory);
  return (
    names.includes("member") &&
    ((await sharesSpace(path, join(directory, "member", "STORE"))) ||
      sharesSpace(path, join(directory, "member", "snap", "db")))
  );
}

/** Leaves out mount points, because a call on an unreachable network mount would never return. */
async function listNeighbors(path: string): Promise<string[]> {
  const mounts = new Set((await listMounts()).map(({ point }) => point));
  const neighbors: string[] = [];
  for (const parent of ancestorsOf(await realpath(path).catch(() => path))) {
    if (!(await sharesSpace(path, parent))) continue;
    neighbors.push(parent);
    for (const entry of (await readdir(parent, { withFileTypes: true }).catch(ignore)) ?? []) {
      const child = join(parent, entry.name);
      if (entry.isDirectory() && !mounts.has(child)) neighbors.push(child);
    }
  }
  return neighbors;
}

/**
 * Resolves to a data or WAL directory on the file system of `path`, in a usual place or beside one of its ancestors.
 * This finds a member that is being restarted, or whose process is outside this container.
 */
export async function findMemberDirectory(path: string): Promise<string | undefined> {
  for (const directory of [...USUAL_DATA_DIRECTORIES, ...(await listNeighbors(path))]) {
    if (await holdsMember(directory, path)) return directory;
  }
  return undefined;
}

/** Resolves to the size of the history of a running member on the file system of `path`, or 0 if it is unknown. */
export async function measureHistory(path: string): Promise<number> {
  const pid = await findMemberProcess(path, true);
  const [, store] = (pid === undefined ? undefined : await listMemberFiles(pid)) ?? [];
  if (store === undefined || !(await sharesSpace(path, store))) return 0;
  const target = await readlink(store).catch(() => "");
  const directory = `/proc/${pid}/root${target.replace(STORE_FILE, "/member/history")}`;
  let bytes = 0;
  for (const name of (await readdir(directory, { recursive: true }).catch(ignore)) ?? []) {
    bytes += (await stat(join(directory, name)).catch(ignore))?.size ?? 0;
  }
  return bytes;
}
