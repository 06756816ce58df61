import type { Scenario } from "../scenario.ts";

const FORMATS = ["simple", "json", "fields", "protobuf", "table"];
const inAllFormats = (run: string): string[] => FORMATS.map((format) => `${run} -w ${format}`);

/** Matches a database size, which differs between servers. */
const SIZE = String.raw`\d+(?:\.\d+)? [kM]?B`;
export const STATUS_MASKS = [
  // Details that only Kvorum members report.
  [/,"Kvorum":\{(?:"[^"]*"|[^"}])*\}/g, ""],
  [/"Kvorum\w+" : [^\n]*\n/g, ""],
  [new RegExp(`${SIZE}, ${SIZE}, \\d+%`, "g"), "<size>, <size>, <n>%"],
  [/(false|true), \d+, \d+, \d+, ,/g, "$1, <n>, <n>, <n>, ,"],
  [new RegExp(`│ +${SIZE} │ +(${SIZE}|0 B) │ +\\d+% │`, "g"), "│ <size> │ <size> │ <n>% │"],
  [/│ +(\d+) │ +(\d+) │ +(\d+) │ {8}│/g, "│ <n> │ <n> │ <n> │ │"],
] as const;
const SNAPSHOT_MASKS = [[new RegExp(`"size":"${SIZE}"`, "g"), '"size":"<size>"']] as const;
const TABLE_MASKS = [
  [/│ [\d.]+m?s │/g, "│ <duration> │"],
  ...STATUS_MASKS,
  [/─+/g, "─"],
  [/ {2,}/g, " "],
] as const;
/** Moves the learner to the end of the member list, whose order otherwise depends on the IDs. */
const LEARNER_LAST = [/="(l1=[^,"]*),([^"]*)"/g, '="$2,$1"'] as const;

export const cluster: Scenario = {
  name: "cluster",
  members: 1,
  steps: [
    "put foo bar",
    ...inAllFormats("member list"),
    "member list --hex -w json",
    "member list --hex -w fields",
    "member list --hex",
    "member list --consistency=s",
    "member list --consistency=s -w json",
    "member list extra",
    ...inAllFormats("endpoint health").map((run) => ({ run, masks: TABLE_MASKS })),
    { run: "endpoint health --cluster", masks: STATUS_MASKS },
    ...inAllFormats("endpoint status").map((run) => ({ run, masks: TABLE_MASKS })),
    { run: "endpoint status --cluster", masks: STATUS_MASKS },
    { run: "endpoint status --cluster -w json", masks: STATUS_MASKS },
    ...inAllFormats("endpoint hashkv"),
    "endpoint hashkv --cluster",
    "endpoint hashkv --rev=1",
    "endpoint hashkv --rev=2",
    "endpoint hashkv --rev=100",
    "endpoint hashkv --rev=-1",
    "endpoint hashkv --rev=2 -w json",
    ...inAllFormats("alarm list"),
    ...inAllFormats("alarm disarm"),
    "defrag",
    "defrag --cluster",
    "defrag -w json",
    "defrag extra",
    "move-leader {member}",
    "move-leader 123",
    "member remove 123",
    "member update 123 --peer-urls=http://127.0.0.1:1",
    "member promote 123",
    "member promote {member}",
    "member add new --peer-urls={peer}",
    "member add new --peer-urls=nonsense",
    "member add new --peer-urls=http://127.0.0.1:1 --nosuch",
    {
      run: "member add l1 --learner --peer-urls=http://127.0.0.1:1",
      newMember: "l1",
      masks: [LEARNER_LAST],
    },
    { run: "member list", sorted: true },
    "member add l2 --learner --peer-urls=http://127.0.0.1:2",
    "member promote {l1}",
    "member update {l1} --peer-urls=http://127.0.0.1:3,http://127.0.0.1:4",
    { run: "member list", sorted: true },
    "member update {l1} --peer-urls={peer}",
    "member remove {l1}",
    "member remove {l1}",
    "member update {member} --peer-urls={peer} -w json",
    "member update {member} --peer-urls={peer} -w protobuf",
    "member update {member} --peer-urls={peer} -w fields",
    "member update {member} --peer-urls={peer} -w json --hex",
    "downgrade validate 3.7.0",
    "downgrade validate 3.5",
    "downgrade validate x",
    "downgrade validate 4.0",
    "downgrade enable 3.8",
    "downgrade enable x",
    "downgrade cancel",
    "downgrade cancel -w json",
    "downgrade cancel extra",
    "auth status",
    "auth status -w json",
    { run: "snapshot save {dir}/saved.db", masks: SNAPSHOT_MASKS },
    { run: "snapshot save {dir}/nosuch/saved.db", masks: SNAPSHOT_MASKS },
    { run: "snapshot save {dir}", masks: SNAPSHOT_MASKS },
    { run: "snapshot save {dir}/again.db -w json", masks: SNAPSHOT_MASKS },
    { run: "member list", pty: true },
    { run: "member list -w table", pty: true },
    { run: "endpoint health", pty: true },
    { run: "endpoint status", pty: true, masks: STATUS_MASKS },
    { run: "endpoint hashkv", pty: true },
    { run: "alarm list", pty: true },
    { run: "defrag", pty: true },
    { run: "member remove 123", pty: true },
    { run: "snapshot save {dir}/pty.db", pty: true, masks: SNAPSHOT_MASKS },
  ],
};

const ALL_ENDPOINTS = "--endpoints={endpoint},{endpoint1},{endpoint2}";

export const threeMembers: Scenario = {
  name: "three-members",
  members: 3,
  omitEndpoints: true,
  steps: [
    `${ALL_ENDPOINTS} put foo bar`,
    `${ALL_ENDPOINTS} get foo`,
    "--endpoints={endpoint1} get foo",
    "--endpoints={endpoint2} get foo --consistency=l",
    { run: `${ALL_ENDPOINTS} member list`, sorted: true },
    { run: `${ALL_ENDPOINTS} endpoint health`, sorted: true },
    { run: `${ALL_ENDPOINTS} endpoint status`, masks: STATUS_MASKS },
    { run: "--endpoints={endpoint} endpoint status --cluster", masks: STATUS_MASKS, sorted: true },
    `${ALL_ENDPOINTS} endpoint hashkv`,
    `${ALL_ENDPOINTS} endpoint hashkv -w table`,
    { run: "--endpoints={endpoint1} endpoint hashkv --cluster", sorted: true },
    `${ALL_ENDPOINTS} defrag`,
    { run: "--endpoints={endpoint} defrag --cluster", sorted: true },
    { run: "--endpoints={endpoint1} snapshot save {dir}/three.db", masks: SNAPSHOT_MASKS },
    `${ALL_ENDPOINTS} alarm list`,
    "--endpoints={endpoint1} move-leader {member2}",
    `${ALL_ENDPOINTS} move-leader 123`,
    `${ALL_ENDPOINTS} move-leader {member1}`,
    `${ALL_ENDPOINTS} move-leader {member} -w json`,
    `${ALL_ENDPOINTS} move-leader {member1} -w protobuf`,
    `${ALL_ENDPOINTS} move-leader {member} -w fields`,
    `${ALL_ENDPOINTS} put foo 2 --prev-kv`,
  ],
};

const NEW_MEMBER = "--name=new --peer-urls=http://127.0.0.1:1";

/** Referring to members by name, and planning a member replacement. */
export const replacement: Scenario = {
  name: "replacement",
  members: 1,
  kvorumctlOnly: true,
  steps: [
    "member promote {name}",
    "member promote nosuch",
    "member update {name} --peer-urls={peer}",
    "move-leader nosuch",
    "member replace",
    "member replace {name}",
    `member replace {name} ${NEW_MEMBER} --dry-run`,
    `member replace {name} ${NEW_MEMBER} --dry-run -w json`,
    `member replace {name} ${NEW_MEMBER} --dry-run -w table`,
    `member replace {name} ${NEW_MEMBER} --dry-run -w fields`,
    `member replace nosuch ${NEW_MEMBER}`,
    "member replace {name} --peer-urls=http://127.0.0.1:1",
    "member replace {name} --peer-urls=nonsense",
    {
      run: "member add l1 --learner --peer-urls=http://127.0.0.1:2",
      newMember: "l1",
      masks: [LEARNER_LAST],
    },
    { run: `member replace {name} ${NEW_MEMBER}`, masks: [[/(--endpoints=)\S+/g, "$1<endpoint>"]] },
    "member replace --help",
  ],
};
