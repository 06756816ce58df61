/** Limits on the input of `import` and `apply`, so that no file or endless pipe can exhaust memory or disk. */
export const MIB: number = 1024 * 1024;

/** After decompression. */
export const INPUT_BYTES_MAX: number = 16 * 1024 * MIB;
export const KEYS_MAX = 20_000_000;
/** The memory limit for all key names, after prefix compression. */
export const KEY_NAME_BYTES_MAX: number = 512 * MIB;
export const LEASES_MAX = 1_000_000;

/** Applies to each unit that is parsed in memory: one entry, or one nested map. */
export const ENTRY_BYTES_MAX: number = 32 * MIB;
export const ENTRY_LINES_MAX = 1_000_000;
export const ENTRY_KEYS_MAX = 250_000;
export const DEPTH_MAX = 100;
export const EMPTY_DOCUMENTS_MAX = 10_000;

/** Applies to the total expansion of all aliases in a YAML file. */
export const ALIAS_VALUES_MAX = 1_000_000;
export const ALIAS_BYTES_MAX: number = 256 * MIB;

export const formatCount = (count: number): string => count.toLocaleString("en");

export const formatSizeLimit = (bytes: number): string =>
  bytes >= 1024 * MIB ? `${bytes / 1024 / MIB} GiB` : `${bytes / MIB} MiB`;
