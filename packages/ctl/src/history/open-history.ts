import { EtcdError, GrpcCode, type KeyRange } from "@kvorum/proto";
import type { Store } from "../keyspace/pages.ts";
import { findLongestHistory } from "./history-source.ts";
import type { History } from "./history.ts";

/** Detects the cluster's history support by probing with the range. */
export async function openHistory(store: Store, range: KeyRange): Promise<History> {
  try {
    const source = await findLongestHistory(store, range);
    const { KvorumHistory } = await import("./kvorum-history.ts");
    return new KvorumHistory(store, source);
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== GrpcCode.Unimplemented) throw error;
    const { EtcdHistory } = await import("./etcd-history.ts");
    return new EtcdHistory(store);
  }
}
