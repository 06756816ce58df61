/** Writes only the raw bytes of values, so that a stored file is reproduced exactly. */
import type { KeyValue, TxnResponse } from "@kvorum/proto";
import { badFeature } from "../../ctl-error.ts";
import type { Report } from "../../report.ts";
import type { Output } from "../output.ts";

function collectTxnKvs({ responses }: TxnResponse): readonly KeyValue[] {
  return responses.flatMap(({ responseRange, responseTxn }) => [
    ...(responseRange?.kvs ?? []),
    ...(responseTxn === undefined ? [] : collectTxnKvs(responseTxn)),
  ]);
}

function collectKvs(report: Report): readonly KeyValue[] | undefined {
  switch (report.kind) {
    case "get":
      return report.response.kvs;
    case "put":
      return report.response.prevKv === undefined ? [] : [report.response.prevKv];
    case "del":
      return report.response.prevKvs;
    case "txn":
      return collectTxnKvs(report.response);
    case "watch":
      return report.response.events.flatMap(({ type, kv }) =>
        type === 0 && kv !== undefined ? [kv] : [],
      );
    default:
      return undefined;
  }
}

export function writeValues(report: Report, output: Output): void {
  const kvs = collectKvs(report);
  if (kvs === undefined) {
    throw badFeature("-o raw prints key values, but this command returns none; use -o json");
  }
  for (const { value } of kvs) output.writeRaw(value);
}
