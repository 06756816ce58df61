export const REPLICAS_UNSUPPORTED_MESSAGE =
  "read replicas require Kvorum 0.4.0 or newer on all members; etcd does not support them";
