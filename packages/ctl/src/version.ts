export { VERSION } from "@kvorum/proto/version";

export const API_VERSION = "3.7";
/** The etcd release whose etcdctl this CLI is compatible with. */
export const ETCD_VERSION = "3.7.1";
