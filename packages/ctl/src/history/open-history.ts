/** Selects the history implementation that the server supports. */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { KeyRange } from "../input/key-range.ts";
import type { Store } from "../keyspace/pages.ts";
import { longestHistory } from "./history-source.ts";
import type { Past } from "./history.ts";

/** Detects the cluster's history support by probing with a key of the range. */
export async function openPast(store: Store, { key }: Pick<KeyRange, "key">): Promise<Past> {
  try {
    const source = await longestHistory(store, key);
    const { KvorumPast } = await import("./kvorum-history.ts");
    return new KvorumPast(store, source);
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== GrpcCode.Unimplemented) throw error;
    const { EtcdPast } = await import("./etcd-history.ts");
    return new EtcdPast(store);
  }
}
