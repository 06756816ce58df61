/** Lists the libraries that are compiled into the native binaries, which their packages' manifests do not name. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Library {
  readonly name: string;
  /** It is absent unless the binary or the package's source states it. */
  readonly version: string | undefined;
  /** An SPDX expression. Of several licenses to choose from, it names the one that Kvorum uses. */
  readonly license: string;
  readonly notice: string;
}

/** The files are the library's license, or sources that start with it. Apache-2.0 needs none. */
type Row = readonly [name: string, version: string | undefined, license: string, ...string[]];

const root = join(import.meta.dirname, "../..");
const kept = (name: string): string => `scripts/package/licenses/${name}.txt`;
const LEVELDB = "node_modules/classic-level/deps/leveldb/leveldb-1.20/LICENSE";
const SNAPPY = "node_modules/classic-level/deps/snappy/snappy/COPYING";
const BCRYPT = "node_modules/bcrypt/src";

/** A key is the release whose binaries were inspected, without the platform in the package's name. */
const LIBRARIES: Readonly<Record<string, readonly Row[]>> = {
  "@harperfast/rocksdb-js@2.18.0": [
    // RocksDB is derived from LevelDB.
    ["rocksdb", "11.14.0", "Apache-2.0 AND BSD-3-Clause", kept("rocksdb"), LEVELDB],
    ["bzip2", "1.0.8", "bzip2-1.0.6", kept("bzip2")],
    ["lz4", "1.10.0", "BSD-2-Clause", kept("lz4")],
    ["snappy", undefined, "BSD-3-Clause", SNAPPY],
    ["xxhash", undefined, "BSD-2-Clause", kept("xxhash")],
    ["zlib", "1.3.2", "Zlib", kept("zlib")],
    ["zstd", "1.5.7", "BSD-3-Clause", kept("zstd")],
  ],
  "@koromix/koffi@3.6.0": [
    ["node-addon-api", undefined, "MIT", "node_modules/koffi/vendor/node-addon-api/LICENSE.md"],
  ],
  "@msgpackr-extract/msgpackr-extract@3.0.7": [],
  "bcrypt@6.0.0": [
    ["openbsd-bcrypt", undefined, "ISC", `${BCRYPT}/bcrypt.cc`],
    ["openbsd-blowfish", undefined, "BSD-4-Clause", `${BCRYPT}/blowfish.cc`],
  ],
  "classic-level@3.0.0": [
    ["leveldb", "1.20", "BSD-3-Clause", LEVELDB],
    ["snappy", "1.1.4", "BSD-3-Clause", SNAPPY],
  ],
};

function readNotice(file: string): string {
  const text = readFileSync(join(root, file), "utf8");
  if (!file.endsWith(".cc")) return text.trimEnd();
  return text.match(/\/\*.*?\*\//gs)!.find((comment) => comment.includes("Copyright"))!;
}

/** `name` is a package with a binary. Throws for an unknown release, so that an upgrade cannot outdate the list. */
export function listLinkedLibraries(name: string, version: string): Library[] {
  const key = `${name.replace(/-linux-.*/, "")}@${version}`;
  const rows = LIBRARIES[key];
  if (rows === undefined) {
    throw new Error(`list the libraries in the binary of ${key} in ${import.meta.filename}`);
  }
  return rows.map(([name, version, license, ...files]) => ({
    name,
    version,
    license,
    notice:
      files.map(readNotice).join("\n\n") ||
      "Licensed under the Apache License, Version 2.0, whose text is in the file LICENSE.",
  }));
}
