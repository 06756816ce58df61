/** Decides what a save into a directory deletes or advises when the disk is short of space. */
import type { SnapshotProvenance } from "@kvorum/proto";
import type { FreeSpaceOptions, Shortage } from "@kvorum/proto/disk";
import { humanizeBytes } from "../../go/humanize.ts";
import type { Retention } from "./retention.ts";
import { removeLeftovers, type SnapshotDirectory } from "./snapshot-directory.ts";

/** The advice to compress is withheld if the snapshot would have to shrink by more than this. */
const COMPRESSION_RATIO_MAX = 10;

export function createSpaceOptions(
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
