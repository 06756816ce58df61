/** The Kvorum version. A test checks that it matches package.json. */
export const VERSION = "0.4.0";
export const API_VERSION = "3.7";
/** The etcd release whose etcdctl this CLI is compatible with. */
export const ETCD_VERSION = "3.7.1";
