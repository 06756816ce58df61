/** Writes only the raw bytes of values, so that a stored file is reproduced exactly. */
import type { KeyValue, TxnResponse } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Report } from "../../report.ts";
import type { Output } from "../output.ts";

function pairsOfTxn({ responses }: TxnResponse): readonly KeyValue[] {
  return responses.flatMap(({ responseRange, responseTxn }) => [
    ...(responseRange?.kvs ?? []),
    ...(responseTxn === undefined ? [] : pairsOfTxn(responseTxn)),
  ]);
}

function pairsOf(report: Report): readonly KeyValue[] | undefined {
  switch (report.kind) {
    case "get":
      return report.response.kvs;
    case "put":
      return report.response.prevKv === undefined ? [] : [report.response.prevKv];
    case "del":
      return report.response.prevKvs;
    case "txn":
      return pairsOfTxn(report.response);
    case "watch":
      return report.response.events.flatMap(({ type, kv }) =>
        type === 0 && kv !== undefined ? [kv] : [],
      );
    default:
      return undefined;
  }
}

export function writeValues(report: Report, output: Output): void {
  const pairs = pairsOf(report);
  if (pairs === undefined) {
    const text = "-o raw prints key values, but this command returns none; use -o json";
    throw new CtlError(ExitCode.badFeature, text);
  }
  for (const { value } of pairs) output.writeRaw(value);
}
