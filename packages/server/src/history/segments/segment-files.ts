/** The files of the history: `<data-dir>/member/history/*.past`. */
import { createPrivateDirectory } from "../../env/private-directory.ts";
import { tryStat } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { parseSegmentName, segmentName, type SegmentSpan } from "./segment-format.ts";
import type { Segment } from "./segment-reader.ts";
import { SegmentWriter } from "./segment-writer.ts";

const TEMP_SUFFIX = ".tmp";

export class SegmentFiles {
  readonly fs: FileSystem;
  readonly directory: string;

  constructor(fs: FileSystem, directory: string) {
    this.fs = fs;
    this.directory = directory;
  }

  /** Lists the segments and removes temporary files left by a previous process. */
  async list(): Promise<Segment[]> {
    if ((await tryStat(this.fs, this.directory)) === undefined) return [];
    const segments: Segment[] = [];
    for (const name of await this.fs.readdir(this.directory)) {
      const span = parseSegmentName(name);
      const path = `${this.directory}/${name}`;
      if (name.endsWith(TEMP_SUFFIX)) await this.fs.remove(path);
      if (span !== undefined) {
        segments.push({ ...span, path, bytes: (await this.fs.stat(path)).size });
      }
    }
    return segments;
  }

  /**
   * Writes a segment, replacing any with the same name. It is complete and durable when the promise resolves.
   * If `write` resolves to false, the segment is discarded.
   */
  async write(
    span: SegmentSpan,
    bytesMax: number,
    write: (writer: SegmentWriter) => Promise<boolean>,
  ): Promise<Segment | undefined> {
    await this.createDirectory();
    const path = `${this.directory}/${segmentName(span)}`;
    const temporary = `${path}${TEMP_SUFFIX}`;
    try {
      const bytes = await this.#fill(temporary, bytesMax, write);
      if (bytes !== undefined) {
        await this.fs.rename(temporary, path);
        await this.fs.syncDirectory(this.directory);
        return { ...span, path, bytes };
      }
    } catch (error) {
      await this.fs.remove(temporary).catch(() => undefined);
      throw error;
    }
    await this.fs.remove(temporary);
    return undefined;
  }

  /** The path of a peer's segment until it is verified. */
  get downloadPath(): string {
    return `${this.directory}/backfill${TEMP_SUFFIX}`;
  }

  async createDirectory(): Promise<void> {
    await createPrivateDirectory(this.fs, this.directory);
  }

  /** Renames a complete, durable file to its final segment name. */
  async install(segment: Segment): Promise<Segment> {
    const path = `${this.directory}/${segmentName(segment)}`;
    await this.fs.rename(segment.path, path);
    await this.fs.syncDirectory(this.directory);
    return { ...segment, path };
  }

  async remove(segments: readonly Segment[]): Promise<void> {
    for (const { path } of segments) await this.fs.remove(path);
    if (segments.length > 0) await this.fs.syncDirectory(this.directory);
  }

  async removeAll(): Promise<void> {
    await this.fs.remove(this.directory);
  }

  async #fill(
    path: string,
    bytesMax: number,
    write: (writer: SegmentWriter) => Promise<boolean>,
  ): Promise<number | undefined> {
    const writer = await SegmentWriter.create(this.fs, path, bytesMax);
    try {
      return (await write(writer)) ? await writer.finish() : undefined;
    } finally {
      await writer.close();
    }
  }
}
