/** The values of `--storage-engine`. */
export const STORAGE_ENGINES = ["leveldb", "rocksdb"] as const;
export type StorageEngine = (typeof STORAGE_ENGINES)[number];
