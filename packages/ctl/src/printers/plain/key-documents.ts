/** Converts key-value responses to plain data. */
import type {
  DeleteRangeResponse,
  KeyValue,
  PutResponse,
  RangeResponse,
  TxnResponse,
  WatchResponse,
} from "@kvorum/proto";
import type { ReportOf } from "../../report.ts";
import type { Document, Fields } from "./document.ts";
import { StoredValue } from "./stored-value.ts";

/** Returns the fields that replace `value`, or undefined to keep it. */
export type DecodeValue = (key: Uint8Array, value: Uint8Array) => Fields | undefined;

function keyFields(kv: KeyValue, decode?: DecodeValue, isKeyOnly = false): Fields {
  const decoded = isKeyOnly ? undefined : decode?.(kv.key, kv.value);
  return {
    key: kv.key,
    value: isKeyOnly || decoded !== undefined ? undefined : new StoredValue(kv.value),
    // A template may name this field even if no entry has an object.
    ...(decode && { valueObject: undefined, ...decoded }),
    createRevision: kv.createRevision,
    modRevision: kv.modRevision,
    version: kv.version,
    lease: kv.lease === 0n ? undefined : kv.lease,
  };
}

const previous = (kv: KeyValue | undefined, decode?: DecodeValue): Fields => ({
  previous: kv && keyFields(kv, decode),
});

function rangeFields({ count, kvs, more }: RangeResponse): Fields {
  return { count, more, kvs: kvs.map((kv) => keyFields(kv)) };
}

/** Adds `valueText` before the revision fields, which must come last so that `import` can detect a truncated file. */
function withExactValue(row: Fields): Fields {
  const { key, value } = row;
  return value instanceof StoredValue ? { key, value, ...value.exactFields, ...row } : row;
}

export function getDocument(
  { response, holds = "pairs" }: ReportOf<"get">,
  decode?: DecodeValue,
): Document {
  const revision = response.header?.revision;
  if (holds === "count") return { fields: { revision, count: response.count } };
  const { count, more } = response;
  const rows = response.kvs.map((kv) => keyFields(kv, decode, holds === "keys"));
  const fields = {
    revision,
    count,
    more,
    get kvs() {
      return rows.map(withExactValue);
    },
  };
  // Tables and templates read `rows`, which lacks `valueText`. `rows` is non-enumerable, so JSON and YAML omit it.
  return { fields: Object.defineProperty(fields, "rows", { value: rows }), listField: "rows" };
}

export function putDocument(response: PutResponse, lease?: bigint): Document {
  return { fields: { revision: response.header?.revision, lease, ...previous(response.prevKv) } };
}

function deleteFields({ deleted, prevKvs }: DeleteRangeResponse): Fields {
  return {
    deleted,
    previous: prevKvs.length === 0 ? undefined : prevKvs.map((kv) => keyFields(kv)),
  };
}

export function delDocument(response: DeleteRangeResponse): Document {
  return { fields: { revision: response.header?.revision, ...deleteFields(response) } };
}

function txn({ succeeded, responses }: TxnResponse): Fields {
  const results = responses.map((response): Fields => {
    if (response.responseRange !== undefined) return { get: rangeFields(response.responseRange) };
    if (response.responsePut !== undefined) return { put: previous(response.responsePut.prevKv) };
    if (response.responseDeleteRange !== undefined) {
      return { del: deleteFields(response.responseDeleteRange) };
    }
    return { txn: response.responseTxn && txn(response.responseTxn) };
  });
  return { succeeded, responses: results };
}

export function txnDocument(response: TxnResponse): Document {
  return { fields: { revision: response.header?.revision, ...txn(response) } };
}

/** One document for each event, so that programs can read a watch line by line. */
export function watchDocuments(response: WatchResponse, decode?: DecodeValue): readonly Document[] {
  const { canceled, compactRevision, events, header } = response;
  const revision = header?.revision;
  if (canceled) return [{ fields: { event: "canceled", compactRevision } }];
  if (events.length === 0) return [{ fields: { event: "progress", revision } }];
  return events.map(({ type, kv, prevKv }) => {
    const isPut = type === 0;
    const kvFields = kv === undefined ? {} : keyFields(kv, decode, !isPut);
    return {
      fields: { event: isPut ? "put" : "delete", ...kvFields, ...previous(prevKv, decode) },
    };
  });
}
