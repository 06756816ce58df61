/** Prints a document whose last field is an arbitrarily long list, without holding the list in memory. */
import type { Io } from "../io/io.ts";
import { type Fields, toSafeJson } from "../plain-json.ts";
import { formatJson } from "./plain/json-text.ts";

export interface StreamedList {
  /** The fields before the list. All data must be JSON-serializable. */
  readonly head: Fields;
  readonly name: string;
  readonly batches: AsyncIterable<readonly Fields[]>;
}

async function* jsonParts({ head, name, batches }: StreamedList): AsyncGenerator<string> {
  yield toSafeJson({ ...head, [name]: [] }).slice(0, -"]}".length);
  let separator = "";
  for await (const batch of batches) {
    if (batch.length === 0) continue;
    yield separator + formatJson(batch).slice(1, -1);
    separator = ",";
  }
  yield "]}\n";
}

async function* yamlParts({ head, name, batches }: StreamedList): AsyncGenerator<string> {
  const { formatYaml } = await import("./plain/format-yaml.ts");
  yield formatYaml(head);
  let isFirst = true;
  for await (const batch of batches) {
    if (batch.length === 0) continue;
    yield formatYaml({ [name]: batch }).slice(isFirst ? 0 : `${name}:\n`.length);
    isFirst = false;
  }
  if (isFirst) yield formatYaml({ [name]: [] });
}

/** Produces the same text as the format's regular printer. */
export async function printStreamed(
  io: Io,
  format: "json" | "yaml",
  list: StreamedList,
): Promise<void> {
  for await (const part of (format === "json" ? jsonParts : yamlParts)(list)) {
    io.out(Buffer.from(part));
    await io.flush();
  }
}
