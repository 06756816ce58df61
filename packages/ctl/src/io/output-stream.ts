/** Destinations that are written in place, because a rename would replace them: stdout, pipes and devices. */
import { fstatSync, fsyncSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { isatty } from "node:tty";
import { FreeSpaceGuard } from "@kvorum/proto/disk";
import { followLinks, isDescriptorPath, isSameFile, tryStat } from "./file-identity.ts";
import { withOsError } from "./os-error.ts";
import { isStdoutFile, STDOUT } from "./stdout.ts";

const STDERR = 2;

export interface Destination {
  /** Rejects if `bytes` would take the disk space that a local member needs. Pass 0 if the size is unknown. */
  reserve?(bytes: number): Promise<void>;
  append(data: string | Uint8Array): Promise<void>;
  /** Makes the data durable, where the destination allows it. */
  commit(): Promise<void>;
  /** Must always be called, even after a failure. */
  close(): Promise<void>;
}

export interface OutputStream extends Destination {
  readonly isStdout: boolean;
  readonly isStderr: boolean;
  readonly isTerminal: boolean;
}

/**
 * Returns undefined if `path` is a regular file, is a directory or does not exist. Opening a FIFO blocks
 * until it has a reader.
 */
export async function openOutputStream(path: string): Promise<OutputStream | undefined> {
  const stats = await tryStat(path);
  if (path === "-" || isSameFile(STDOUT, stats)) {
    return createOutputStream(STDOUT, "stdout", {
      append: writeStdout,
      close: () => Promise.resolve(),
    });
  }
  if (stats === undefined || stats.isDirectory()) return undefined;
  if (stats.isFile() && !isDescriptorPath(await followLinks(path))) return undefined;
  const file = await withOsError("open", path, () => open(path, "w"));
  return createOutputStream(file.fd, path, {
    append: (data) => file.writeFile(data),
    close: () => file.close(),
  });
}

/** Returns undefined unless the descriptor leads to a regular file. */
export function guardDescriptor(fd: number, name: string): FreeSpaceGuard | undefined {
  const isFile = fstatSync(fd, { bigint: true }).isFile();
  return isFile ? new FreeSpaceGuard(`/dev/fd/${fd}`, { name }) : undefined;
}

function createOutputStream(
  fd: number,
  name: string,
  file: Omit<Destination, "commit">,
): OutputStream {
  const stats = fstatSync(fd, { bigint: true });
  const space = guardDescriptor(fd, name);
  return {
    isStdout: fd === STDOUT,
    isStderr: isSameFile(STDERR, stats),
    isTerminal: isatty(fd),
    reserve: (bytes) => withOsError("write", name, () => space?.reserve(bytes)),
    append: (data) =>
      withOsError("write", name, async () => {
        await space?.add(Buffer.byteLength(data));
        await file.append(data);
      }),
    commit: async () => {
      if (stats.isFile() || stats.isBlockDevice()) {
        await withOsError("sync", name, () => fsyncSync(fd));
      }
    },
    close: () => file.close(),
  };
}

async function writeStdout(data: string | Uint8Array): Promise<void> {
  if (isStdoutFile()) return writeFileSync(STDOUT, data);
  return new Promise((resolve, reject) => {
    process.stdout.write(data, (error) => (error ? reject(error) : resolve()));
  });
}
