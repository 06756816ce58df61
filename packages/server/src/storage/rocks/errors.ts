import { toError } from "../../lib/error-code.ts";
import { EngineError } from "../engine.ts";

/** The binding reports most errors only as text, which includes RocksDB's status. A missing file counts too. */
const CORRUPTION = /\bCorruption: |No such file or directory: While open a file for random read/;

export function toEngineError(thrown: unknown, directory: string): EngineError {
  if (thrown instanceof EngineError) return thrown;
  const error = toError(thrown);
  const code = CORRUPTION.test(error.message) ? "engine/corrupt" : "engine/io";
  return new EngineError(code, `storage engine in ${directory}: ${error.message}`, error);
}

export function closedError(directory: string): EngineError {
  return new EngineError("engine/closed", `${directory} is closed`);
}

/** The remedy for corruption that cannot be repaired. */
export const REPLACE_MEMBER =
  "replace the member with kvorumctl member replace, or restore a snapshot if it is the only one";
