/** Validates the constraints that span entries, and collects file-level metadata. */
import { formatKey } from "../../printers/format-key.ts";
import { InputError } from "./input-error.ts";
import { KeyIndex } from "./key-index.ts";
import {
  formatCount,
  KEY_NAME_BYTES_MAX,
  KEYS_MAX,
  LEASES_MAX,
  formatSizeLimit,
} from "./limits.ts";
import type { LocatedRecord, PrefixEntry } from "./record.ts";

export class FileSummary {
  readonly index: KeyIndex = new KeyIndex();
  readonly leases: Set<bigint> = new Set();
  prefix: Uint8Array | undefined;
  isPartial = false;
  isRelative = false;
  /** The prefix of the document that is being read. */
  #documentPrefix: Uint8Array | undefined;

  addPrefix({ line, prefix, startsDocument, isFromFlag }: PrefixEntry): void {
    this.isRelative = isFromFlag === true;
    const isFirst = this.index.size === 0 && this.#documentPrefix === undefined;
    if (!isFirst && !startsDocument) throw new InputError(line, "prefix must come first");
    this.#documentPrefix = prefix;
    if (isFirst) this.prefix = prefix;
    if (this.prefix !== undefined && Buffer.compare(prefix, this.prefix) === 0) return;
    // A file that concatenates exports of different prefixes does not cover any single prefix.
    this.prefix = undefined;
    this.isPartial = true;
  }

  addRecord({ line, key, lease }: LocatedRecord): void {
    const prefix = this.#documentPrefix;
    if (key.length === 0) throw new InputError(line, "key must not be empty");
    if (prefix !== undefined && Buffer.compare(key.subarray(0, prefix.length), prefix) !== 0) {
      throw new InputError(
        line,
        `${formatKey(key)} is outside the file's prefix ${formatKey(prefix)}`,
      );
    }
    if (!this.index.add(key)) throw new InputError(line, `duplicate key ${formatKey(key)}`);
    if (lease !== 0n) this.leases.add(lease);
    const exceeded = this.#exceededLimit();
    if (exceeded !== undefined) throw new InputError(line, `more than ${exceeded}; split the file`);
  }

  #exceededLimit(): string | undefined {
    if (this.index.size > KEYS_MAX) return `${formatCount(KEYS_MAX)} keys`;
    if (this.leases.size > LEASES_MAX) return `${formatCount(LEASES_MAX)} leases`;
    const hasLongNames = this.index.nameBytes > KEY_NAME_BYTES_MAX;
    return hasLongNames ? `${formatSizeLimit(KEY_NAME_BYTES_MAX)} of key names` : undefined;
  }
}
