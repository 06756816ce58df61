/** The `--output` formats. */
import type { Scenario } from "../scenario.ts";

const FORMATS = ["json", "yaml", "table"];
const GET_KEYS = "get --prefix /app/";
/** Only Kvorum records the time and client address of a change. */
const REVISION_META_MASKS = [[/"time":"[^"]*","address":"[^"]*",/g, ""]] as const;
const DURATION_MASKS = [[/took: \S+/g, "took: <duration>"]] as const;

export const output: Scenario = {
  name: "output",
  members: 1,
  kvorumctlOnly: true,
  steps: [
    "put /app/name shop -o json",
    `put /app/conf '{"size": 12345678901234567890, "hosts": ["a", {"b": "x\\ny"}], "none": {}}'`,
    "put /app/port 5432",
    "put /app/text 'one\ntwo\n'",
    { run: "put /app/wrong", input: "{not json" },
    ...FORMATS.map((format) => `${GET_KEYS} -o ${format}`),
    "get /app/name -o raw",
    `${GET_KEYS} -o raw`,
    `${GET_KEYS} -o template={{.key}}={{.value}}`,
    "get /app/conf -o 'template={{ .value.size }}\\t{{.value.hosts}}\\n{{.value.nosuch}}'",
    `${GET_KEYS} --keys-only -o json`,
    `${GET_KEYS} --count-only -o json`,
    "get nosuch -o json",
    "get nosuch -o raw",
    "put /app/name bar --prev-kv -o yaml",
    "del /app/port --prev-kv -o json",
    {
      run: "txn -o json",
      input: 'value("/app/name") = "bar"\n\nget /app/conf\nput a b\ndel c\n\n\n',
    },
    { run: "lease grant 600", lease: "first" },
    "put held x --lease={first}",
    "get held -o json",
    { run: "lease timetolive {first} --keys -o yaml", masks: [[/^ttl: \d+/gm, "ttl: <n>"]] },
    "lease list -o template={{.id}}",
    ...FORMATS.map((format) => `member list -o ${format}`),
    { run: "endpoint health -o yaml", masks: DURATION_MASKS },
    "endpoint status -o template={{.endpoint}},{{.isLeader}},{{.errors}}",
    "alarm list -o json",
    "user list -o json",
    "role add reader -o json",
    "role grant-permission reader read /app/ --prefix",
    "role get reader -o json",
    "ls /app/ -o yaml",
    "ls /app/ -o template={{.key}}",
    { run: "history /app/conf -o json", masks: REVISION_META_MASKS },
    "compaction 3 -o json",
    "get /app/name -o template={{.nosuch}}",
    "get /app/name -o 'template={{range .}}'",
    "get /app/name -o 'template={{.key'",
    "get /app/name -o template",
    "get /app/name -o xml",
    "get /app/name -o json -w json",
    "ETCDCTL_WRITE_OUT=json get /app/name -o yaml",
    "member list -o raw",
    "export -o yaml",
  ],
};
