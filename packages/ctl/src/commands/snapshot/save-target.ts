/** The destinations of `snapshot save`: a file, an S3 object, a directory of either, or a stream. */
import type { SnapshotProvenance } from "@kvorum/proto";
import type { FreeSpaceOptions, Shortage } from "@kvorum/proto/disk";
import type { CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { isObjectUrl, openObjectUrl } from "../../input/object-url.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { tryStat } from "../../io/file-identity.ts";
import { openOutputStream, type OutputStream } from "../../io/output-stream.ts";
import type { SnapshotDestination } from "../shared/snapshot/snapshot-writer.ts";
import { ObjectUpload } from "./object-upload.ts";
import { Retention } from "./retention.ts";
import {
  openLocalDirectory,
  openObjectPrefix,
  removeLeftovers,
  type SnapshotDirectory,
  snapshotName,
} from "./snapshot-directory.ts";

export interface SaveTarget {
  readonly stream?: OutputStream;
  readonly directory?: SnapshotDirectory;
  readonly retention?: Retention | undefined;
  readonly pathOf: (provenance: SnapshotProvenance) => string;
  /** Creates the temporary file before a member does any work, and resolves to its path. */
  readonly prepare?: () => Promise<string>;
  readonly open: (
    provenance: SnapshotProvenance,
    totalBytes: number,
  ) => Promise<SnapshotDestination>;
  readonly close: () => Promise<void> | void;
}

function createFile(path: string, space?: FreeSpaceOptions): Promise<AtomicFile> {
  return AtomicFile.create(path, space).catch((error: unknown) => {
    throw new Error(`could not open ${path}.part (${formatError(error)})`, { cause: error });
  });
}

function fileTarget(path: string): SaveTarget {
  const prepared: AtomicFile[] = [];
  return {
    pathOf: () => path,
    prepare: async () => {
      const file = await createFile(path);
      prepared.push(file);
      return file.partPath;
    },
    open: async () => prepared.pop() ?? createFile(path),
    close: () => prepared.pop()?.close(),
  };
}

async function objectTarget(url: string, env: NodeJS.ProcessEnv): Promise<SaveTarget> {
  const object = await openObjectUrl(url, env);
  return {
    pathOf: () => url,
    open: () => Promise.resolve(new ObjectUpload(object)),
    close: () => object.store.close(),
  };
}

/** The advice to compress is withheld if the snapshot would have to shrink by more than this. */
const COMPRESSION_RATIO_MAX = 10;

/** Decides what a save into a directory deletes or advises when the disk is short of space. */
function createSpaceOptions(
  directory: SnapshotDirectory,
  retention: Retention | undefined,
  saved: SnapshotProvenance,
  totalBytes: number,
): FreeSpaceOptions {
  const estimateMissing = async ({ getMissingBytes, bytesMin }: Shortage): Promise<number> => {
    const estimate = (await retention?.estimateBytes(saved, totalBytes)) ?? totalBytes;
    // A file that has outgrown its estimate may not compress at all.
    return getMissingBytes(bytesMin > estimate ? Math.max(bytesMin, totalBytes) : estimate);
  };
  return {
    reclaim: async (shortage) => {
      const freedBytes = await removeLeftovers(directory, saved);
      await retention?.reclaim(saved, (await estimateMissing(shortage)) - freedBytes);
    },
    remedy: async (shortage) => {
      const keep = await retention?.findLowerKeep(saved, await estimateMissing(shortage));
      const mayFitCompressed = shortage.getMissingBytes(totalBytes / COMPRESSION_RATIO_MAX) <= 0;
      const options = [
        ...(keep === undefined ? [] : [`lower --keep to ${keep}`]),
        ...(saved.isCompressed === true || !mayFitCompressed ? [] : ["add --compress"]),
        "save to another disk",
      ];
      const size = ` (the snapshot has ${humanizeBytes(totalBytes)} before compression)`;
      return options.join(", or ") + (saved.isCompressed === true ? size : "");
    },
  };
}

/** `keep` is 0 to keep all files. */
async function directoryTarget(
  path: string,
  env: NodeJS.ProcessEnv,
  keep: number,
): Promise<SaveTarget> {
  const isRemote = isObjectUrl(path);
  const directory = await (isRemote ? openObjectPrefix(path, env) : openLocalDirectory(path));
  const pathOf: SaveTarget["pathOf"] = (provenance) => directory.pathOf(snapshotName(provenance));
  const retention = keep === 0 ? undefined : await Retention.open(directory, keep);
  let current: SaveTarget | undefined;
  return {
    directory,
    retention,
    pathOf,
    open: async (provenance, totalBytes) => {
      await current?.close();
      const file = pathOf(provenance);
      if (isRemote) {
        current = await objectTarget(file, env);
        return current.open(provenance, totalBytes);
      }
      return createFile(file, createSpaceOptions(directory, retention, provenance, totalBytes));
    },
    close: () => {
      directory.close();
      return current?.close();
    },
  };
}

async function streamTarget(path: string, stream: OutputStream): Promise<SaveTarget> {
  if (stream.isTerminal) {
    await stream.close();
    throw badArguments(
      "cannot write a snapshot to a terminal; redirect the output or specify a file",
    );
  }
  return {
    stream,
    pathOf: () => path,
    open: () => Promise.resolve({ ...stream, close: () => Promise.resolve() }),
    close: () => stream.close(),
  };
}

/** Opens a FIFO at once, so that its reader sees EOF after any later failure. */
export async function openTarget({ flags, io }: CommandContext, path: string): Promise<SaveTarget> {
  if (/^file:\/\//i.test(path)) {
    throw badArguments("give the destination as a path, without file://");
  }
  const hasKeep = flags.changed("keep");
  if (hasKeep && flags.number("keep") < 1) {
    throw badArguments("--keep must be at least 1; omit it to keep all snapshots");
  }
  const isDirectory = isObjectUrl(path)
    ? /^[^?]*\/(\?|$)/.test(path)
    : path.endsWith("/") || (hasKeep && (await tryStat(path))?.isDirectory() === true);
  if (flags.bool("directory") && (path === "" || path === "-")) {
    throw badArguments("--directory needs the name of a directory, or an S3 prefix");
  }
  if (isDirectory || flags.bool("directory"))
    return directoryTarget(path, io.env, flags.number("keep"));
  if (hasKeep) throw badArguments("--keep needs a directory; end its name with /");
  if (isObjectUrl(path)) return objectTarget(path, io.env);
  const stream = await openOutputStream(path);
  return stream === undefined ? fileTarget(path) : streamTarget(path, stream);
}
