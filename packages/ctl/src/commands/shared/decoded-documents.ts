/** The text output of `get --decode` and `watch --decode`: a YAML stream with one document for each key. */
import type { KeyValue } from "@kvorum/proto";
import { displayLines } from "../../history/format-value.ts";
import type { Style } from "../../io/style.ts";
import { DECODED_HEADER } from "../../kubernetes/decoded-text.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import { formatKey } from "../../printers/format-key.ts";

export function documentHeader({ key, modRevision }: KeyValue, note: string, style: Style): string {
  return style.dim(`${DECODED_HEADER}${formatKey(key)}, revision ${modRevision}${note}`);
}

/** Anything but an object is a comment, so that it cannot be mistaken for one. */
export function decodedDocument(kv: KeyValue, decoder: Decoder, style: Style, note = ""): string[] {
  const decoded = decoder.decode(kv.key, kv.value);
  const lines = displayLines(kv.value, decoded);
  if (decoded?.object !== undefined) return [documentHeader(kv, note, style), ...lines];
  const header = documentHeader(kv, decoded ? note : `${note}, not a Kubernetes object`, style);
  return [header, ...lines.map((line, i) => (decoded && i === 0 ? line : `# ${line}`))];
}
