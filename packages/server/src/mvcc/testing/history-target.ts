import type { Backend } from "../../storage/backend.ts";
import { buckets } from "../../storage/buckets.ts";
import type { HistoryTarget } from "../records/etcd-records.ts";

/** Lets `importEtcdRecord` write to a live store. */
export function createHistoryTarget(backend: Backend): HistoryTarget {
  return {
    append: ({ key, value }) => backend.append(key, value),
    tryExtendMeta: () => false,
    packMeta: (key, entry) => backend.pack(buckets.keyMeta, key, entry),
  };
}
