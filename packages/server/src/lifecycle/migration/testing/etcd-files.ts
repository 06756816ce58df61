/** The data directory of an etcd member, in memory. */
import { replaceFile } from "../../../env/file-io.ts";
import { nodeClock } from "../../../env/node-env.ts";
import { MemoryFileSystem } from "../../../env/testing/memory-file-system.ts";
import { crc32c } from "../../../lib/crc32c.ts";
import { encodeFields, type FieldValue } from "../etcd-protocol/fields.ts";
import { createEtcdDatabase } from "./etcd-database.ts";

export const WAL = "/data/member/wal";
export const SEGMENT = "0000000000000000-0000000000000000.wal";

export type WalRecord = readonly [type: number, fields: FieldValue[]];

export function encodeWal(records: readonly WalRecord[]): Buffer {
  let crc = 0;
  const frames = records.map(([type, fields]) => {
    const data = encodeFields(fields);
    crc = crc32c(data, crc);
    const record = encodeFields([
      [1, type],
      [2, crc],
      [3, data],
    ]);
    const header = Buffer.alloc(8);
    header.writeUInt32LE(record.length);
    return Buffer.concat([header, record]);
  });
  return Buffer.concat(frames);
}

export async function createDirectory(log: Buffer, version = "3.6.0"): Promise<MemoryFileSystem> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  for (const path of ["/data", "/data/member", "/data/member/snap", WAL]) {
    await fs.mkdir(path, 0o700);
  }
  for (const path of ["/", "/data", "/data/member"]) await fs.syncDirectory(path);
  await replaceFile(fs, "/data/member/snap", "db", (await createEtcdDatabase(version)).file);
  await replaceFile(fs, WAL, SEGMENT, Buffer.concat([log, Buffer.alloc(4096)]));
  return fs;
}
