/** The preconditions that a request can set on the file it replaces or deletes. */
import { type KeyValue, toText } from "@kvorum/proto";
import { TreeError } from "../tree-error.ts";
import type { Conditions } from "../tree.ts";

type Compared = Omit<Conditions, "prevExist">;

/** No file has index 0, and a client cannot compare against an empty value, so both mean "no condition". */
export function hasConditions({ prevValue = "", prevIndex = 0 }: Compared): boolean {
  return prevValue !== "" || prevIndex !== 0;
}

export function checkConditions(kv: KeyValue, compared: Compared, revision: number): void {
  const { prevValue = "", prevIndex = 0 } = compared;
  const value = toText(kv.value);
  const wrong: string[] = [];
  if (prevValue !== "" && prevValue !== value) wrong.push(`[${prevValue} != ${value}]`);
  if (prevIndex !== 0 && prevIndex !== kv.modRevision) {
    wrong.push(`[${prevIndex} != ${kv.modRevision}]`);
  }
  if (wrong.length > 0) throw new TreeError(101, wrong.join(" "), revision);
}
