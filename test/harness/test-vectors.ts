/** Locates the public test vectors, which stay outside the repository. test/README.md documents the variables. */
import { existsSync } from "node:fs";
import { join } from "node:path";

const DEFAULT_DIR = join(import.meta.dirname, "../../../shared");
const DEFAULT_NAMES = {
  KVORUM_RAFT_VECTORS: "raft-testdata",
  KVORUM_HPACK_VECTORS: "hpack-test-case",
};

/** Sets each variable that is unset to its default location, if that exists. */
export function useDefaultTestVectors(): void {
  for (const [variable, name] of Object.entries(DEFAULT_NAMES)) {
    const path = join(DEFAULT_DIR, name);
    if (existsSync(path)) process.env[variable] ||= path;
  }
}
