/** Contexts, which the CLI stores locally. */
import type { Scenario } from "../scenario.ts";

const withContextsFile = (run: string): string => `KVORUMCTL_CONTEXTS={dir}/contexts.json ${run}`;

export const contexts: Scenario = {
  name: "contexts",
  members: 1,
  kvorumctlOnly: true,
  omitEndpoints: true,
  steps: [
    ...[
      "context list",
      "context add prod",
      "context add '' --endpoints={endpoint}",
      "context add prod --endpoints={endpoint} --cacert={dir}/nosuch",
      "context add prod --endpoints={endpoint} --read-only",
      "context add prod --endpoints={endpoint} --user=ops:secret --read-only",
      "context add test --endpoints={endpoint} -w json",
      "context list",
      "context list -w json",
      "context list -w table",
      "context show",
      "context show prod",
      "context show prod -w json",
      "context show nosuch",
      "context use nosuch",
      "context use test",
      "context use",
      "put a 1",
      "get a",
      "get a --context=nosuch",
      "context add test --endpoints={endpoint} --read-only",
      "put a 2",
      "del a --dry-run",
      "put a 2 --allow-changes",
      "context use --none",
      "context remove test",
      "context remove test",
      "context --help",
      "context add --help",
    ].map(withContextsFile),
    { file: "open.json", text: '{"contexts":{"a":{"password":"b"}}}' },
    "KVORUMCTL_CONTEXTS={dir}/open.json context list",
    { file: "broken.json", text: '{"contexts":{"a":{"endpoints":"b"}}}' },
    "KVORUMCTL_CONTEXTS={dir}/broken.json context list",
  ],
};
