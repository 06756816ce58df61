/** Implements `--output=table`, which also handles reports that `--write-out=table` does not support. */
import { formatKey } from "../key-text.ts";
import type { Report } from "../../report.ts";
import { truncate } from "../display-width.ts";
import type { Output } from "../output.ts";
import { drawTable } from "../draw-table.ts";
import { reportRows, type Rows } from "../rows.ts";
import { entriesOf, type Fields, inlineText } from "./document.ts";
import { documentsOf } from "./documents.ts";
import { kubernetesObject } from "./kubernetes.ts";
import { StoredValue } from "./stored-value.ts";

const VALUE_MAX = 60;

function valueCell({ bytes, text }: StoredValue): string {
  const object = kubernetesObject(bytes);
  if (object !== undefined) {
    const { apiVersion, kind, name, namespace } = object;
    const path = namespace === "" ? name : `${namespace}/${name}`;
    return `${kind} ${path} (${apiVersion}, ${bytes.length} bytes)`;
  }
  if (text === undefined) return `${bytes.length} bytes`;
  return truncate(formatKey(bytes), VALUE_MAX);
}

function cell(value: unknown): string {
  if (value instanceof StoredValue) return valueCell(value);
  if (value instanceof Uint8Array) return formatKey(value);
  return formatKey(Buffer.from(inlineText(value)));
}

const isNested = (value: unknown): boolean =>
  Array.isArray(value) && value.some((item) => typeof item === "object");

/** Converts "modRevision" to "mod revision". */
const title = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** Columns that may be omitted on a narrow terminal, least important first. */
const OPTIONAL = ["create revision", "lease", "version", "mod revision"];

function rowsOf(entries: readonly Fields[]): Rows {
  const isShown = (name: string): boolean =>
    entries.some(({ [name]: value }) => value !== undefined && !isNested(value));
  // A field that is undefined in the first entry keeps its position.
  const names = [...new Set(entries.flatMap(Object.keys))].filter(isShown);
  const header = names.map(title);
  const rows = entries.map((entry) => names.map((name) => cell(entry[name])));
  const optional = OPTIONAL.filter((name) => header.includes(name));
  return { header, rows, optional, isLeftAligned: true };
}

export class TableCollector {
  /** The entries of incremental listings, which are merged into one table. */
  readonly #entries: Fields[] = [];

  add(report: Report, output: Output): void {
    const rows = reportRows(report);
    const entries = rows === undefined ? documentsOf(report).flatMap(entriesOf) : [];
    if (rows !== undefined) drawTable(rows, output);
    else if (report.kind === "listing") this.#entries.push(...entries);
    else if (entries.length > 0) drawTable(rowsOf(entries), output);
  }

  end(output: Output): void {
    if (this.#entries.length > 0) drawTable(rowsOf(this.#entries), output);
  }
}
