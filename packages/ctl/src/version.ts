/** The Kvorum release. A test compares it with package.json. */
export const VERSION = "0.3.0";
/** The etcd API version. */
export const API_VERSION = "3.7";
/** The etcd release whose etcdctl this CLI is compatible with. */
export const ETCD_VERSION = "3.7.1";
