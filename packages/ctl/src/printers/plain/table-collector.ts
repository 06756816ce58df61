/** Implements `--output=table`, which also handles reports that `--write-out=table` does not support. */
import { formatKey } from "../format-key.ts";
import type { Report } from "../../report.ts";
import { truncate } from "../display-width.ts";
import type { Output } from "../output.ts";
import { drawTable } from "../draw-table.ts";
import { reportRows, type TableData } from "../table-data.ts";
import { getEntries, type Fields, formatInline } from "./document.ts";
import { toDocuments } from "./documents.ts";
import { parseKubernetesObject } from "./kubernetes.ts";
import { StoredValue } from "./stored-value.ts";

const VALUE_MAX = 60;

function formatValueCell({ bytes, text }: StoredValue): string {
  const object = parseKubernetesObject(bytes);
  if (object !== undefined) {
    const { apiVersion, kind, name, namespace } = object;
    const path = namespace === "" ? name : `${namespace}/${name}`;
    return `${kind} ${path} (${apiVersion}, ${bytes.length} bytes)`;
  }
  if (text === undefined) return `${bytes.length} bytes`;
  return truncate(formatKey(bytes), VALUE_MAX);
}

function formatCell(value: unknown): string {
  if (value instanceof StoredValue) return formatValueCell(value);
  if (value instanceof Uint8Array) return formatKey(value);
  return formatKey(Buffer.from(formatInline(value)));
}

const isNested = (value: unknown): boolean =>
  Array.isArray(value) && value.some((item) => typeof item === "object");

/** Converts "modRevision" to "mod revision". */
const toColumnTitle = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

/** Columns that may be omitted on a narrow terminal, least important first. */
const OPTIONAL_COLUMNS = ["create revision", "lease", "version", "mod revision"];

function toTableData(entries: readonly Fields[]): TableData {
  const isVisible = (name: string): boolean =>
    entries.some(({ [name]: value }) => value !== undefined && !isNested(value));
  // A field that is undefined in the first entry keeps its position.
  const names = [...new Set(entries.flatMap(Object.keys))].filter(isVisible);
  const header = names.map(toColumnTitle);
  const rows = entries.map((entry) => names.map((name) => formatCell(entry[name])));
  const optional = OPTIONAL_COLUMNS.filter((name) => header.includes(name));
  return { header, rows, optional, isLeftAligned: true };
}

export class TableCollector {
  /** The entries of incremental listings, which are merged into one table. */
  readonly #entries: Fields[] = [];

  add(report: Report, output: Output): void {
    const rows = reportRows(report);
    const entries = rows === undefined ? toDocuments(report).flatMap(getEntries) : [];
    if (rows !== undefined) drawTable(rows, output);
    else if (report.kind === "listing") this.#entries.push(...entries);
    else if (entries.length > 0) drawTable(toTableData(entries), output);
  }

  end(output: Output): void {
    if (this.#entries.length > 0) drawTable(toTableData(this.#entries), output);
  }
}
