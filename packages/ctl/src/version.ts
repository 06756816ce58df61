/** The release of Kvorum. A test compares it with package.json. */
export const VERSION = "0.3.0";
/** The version of etcd's API. */
export const API_VERSION = "3.7";
/** The etcd release whose command line this one follows. */
export const ETCD_VERSION = "3.7.1";
