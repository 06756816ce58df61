import type { Scenario } from "../scenario.ts";

/** Masks values that differ between members and servers: sizes, uptimes, releases, engines and timestamps. */
const STATUS_MASKS = [
  [/\b(?:kvorum|etcd) \d+\.\d+\.\d+/g, "<release>"],
  [/\b\d+(?:\.\d+)? (?:[kM]?B)\b/g, "<size>"],
  [/(<release> +)[^\s│]+ +\S+$/gm, "$1<age> <engine>"],
  [/(<release> +│ +)\S+( +│ +│ +)\S+/g, "$1<age>$2<engine>"],
  [/"storageEngine":"\w+",/g, ""],
  [/"(size|sizeInUse)":\d+/g, '"$1":<n>'],
  [/"(upSince|time)":"[^"]*"/g, '"$1":<time>'],
  [/ {2,}|─+/g, " "],
] as const;

/** `status` for a healthy member. */
export const state: Scenario = {
  name: "state",
  members: 1,
  kvorumctlOnly: true,
  steps: [
    { run: "status", masks: STATUS_MASKS },
    { run: "status -w json", masks: STATUS_MASKS },
    { run: "status -w table", masks: STATUS_MASKS },
    "status m0",
    "status --help",
  ],
};
