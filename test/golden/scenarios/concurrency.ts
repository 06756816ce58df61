import type { Scenario } from "../scenario.ts";

/** Masks the lease ID at the end of lock and election keys, which cannot be captured beforehand. */
const LEASE_MASKS = [[/\/[0-9a-f]{10,16}\b/g, "/<lease>"]] as const;
const FIELDS_MASKS = [...LEASE_MASKS, [/"Lease" : \d+/g, '"Lease" : <lease>']] as const;
const JSON_MASKS = [[/"(key|lease)":("[^"]*"|\d+)/g, '"$1":<$1>']] as const;

export const concurrency: Scenario = {
  name: "concurrency",
  members: 1,
  steps: [
    { run: "lock a -- true", process: true },
    { run: "lock a --ttl=5 echo held", process: true },
    {
      run: "lock a -- sh -c 'env | grep ^ETCD_LOCK | sort; exit 7'",
      process: true,
      masks: LEASE_MASKS,
    },
    { run: "lock a -- sh -c 'kill -9 $$'", process: true },
    { run: "lock a -- no-such-program-anywhere", process: true },
    "get --prefix a",
    { begin: "first", run: "lock mine", masks: LEASE_MASKS },
    { until: "first", matches: /mine\/\w+\n\n/ },
    { run: "get --prefix mine --keys-only", masks: LEASE_MASKS },
    { begin: "second", run: "lock mine --ttl=20", masks: LEASE_MASKS },
    { end: "first", signal: "SIGINT" },
    { until: "second", matches: /mine\/\w+\n\n/ },
    { end: "second", signal: "SIGTERM" },
    "get --prefix mine",
    { begin: "json", run: "lock mine -w json", masks: JSON_MASKS },
    { until: "json", matches: /kvs/ },
    { end: "json", signal: "SIGINT" },
    { begin: "fields", run: "lock mine -w fields", masks: FIELDS_MASKS },
    { until: "fields", matches: /Count/ },
    { end: "fields", signal: "SIGINT" },
    { begin: "waits", run: "lock mine", masks: LEASE_MASKS },
    { until: "waits", matches: /mine\/\w+\n\n/ },
    { begin: "gives up", run: "lock mine", masks: LEASE_MASKS },
    { run: "lock other -- true", process: true },
    { end: "waits", signal: "SIGINT" },
    { until: "gives up", matches: /mine\/\w+\n\n/ },
    { end: "gives up", signal: "SIGINT" },
    { begin: "leader", run: "elect office me", masks: LEASE_MASKS },
    { until: "leader", matches: /office\/\w+\nme\n/ },
    { run: "get --prefix office", masks: LEASE_MASKS },
    { begin: "observer", run: "elect -l office", masks: LEASE_MASKS },
    { until: "observer", matches: /office\/\w+\nme\n/ },
    { begin: "next", run: "elect office you -w json", masks: JSON_MASKS },
    { end: "leader", signal: "SIGINT" },
    { until: "next", matches: /kvs/ },
    { until: "observer", matches: /you/ },
    { end: "observer", signal: "SIGINT" },
    { end: "next", signal: "SIGTERM" },
    "get --prefix office",
    // etcdctl leaves its leases to expire, so their number depends on the duration of the scenario.
    { run: "lease list", masks: [[/\d+ leases(\n[0-9a-f]{16})+/g, "<n> leases"]] },
    "lock a -w yaml",
    "elect a b -w yaml",
  ],
};
