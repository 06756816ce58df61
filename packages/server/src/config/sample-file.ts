/** Generates deploy/kvorum.conf.yml, which lists every setting with its description from the flag tables. */
import { isFileSetting } from "./config-file.ts";
import { writeFileValue } from "./file-values.ts";
import type { FlagDefinition } from "./flags/definition.ts";
import { FLAG_SECTIONS, FLAGS } from "./flags/flags.ts";
import { explain } from "./help.ts";

const WIDTH = 110;

const HEAD = `# Settings of a Kvorum member. As they stand, it is a cluster of one that serves this machine alone.
#
# A key that is commented out shows its default: remove its "#" to change it. Sizes are written like 4GiB or
# 500MB, durations like 90s, 12h or 7d; where a default has a unit of time, a plain number means nanoseconds. With
# this file, other flags of the command line and ETCD_ variables are ignored.
#
# \`pnpm test:deploy configuration\` shows it working; \`pnpm generate\` writes it.
`;

interface CommonSetting {
  readonly name: string;
  readonly value: string;
  readonly remark?: string;
}

/** Settings that nearly every member needs, with values that work with deploy/kvorum.service. */
const COMMON_SETTINGS: readonly CommonSetting[] = [
  { name: "name", value: "m1", remark: "Must be unique per member." },
  { name: "data-dir", value: "/var/lib/kvorum/data" },
  {
    name: "listen-client-urls",
    value: "http://127.0.0.1:2379",
    remark:
      "Add this host's address to serve remote clients: http://127.0.0.1:2379,http://10.0.0.1:2379.",
  },
  { name: "advertise-client-urls", value: "http://127.0.0.1:2379" },
  {
    name: "listen-peer-urls",
    value: "http://127.0.0.1:2380",
    remark: "In a multi-member cluster, use this host's address: http://10.0.0.1:2380.",
  },
  { name: "initial-advertise-peer-urls", value: "http://127.0.0.1:2380" },
  {
    name: "initial-cluster",
    value: "m1=http://127.0.0.1:2380",
    remark:
      "Must be identical on all members: " +
      "m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380.",
  },
  { name: "initial-cluster-state", value: "new" },
  {
    name: "auto-compaction-retention",
    value: "1h",
    remark: "Without it, old revisions eventually fill the database.",
  },
  { name: "quota-backend-bytes", value: "2GiB" },
];

export function sampleFile(): string {
  const common = new Set(COMMON_SETTINGS.map(({ name }) => name));
  const first = COMMON_SETTINGS.map(({ name, value, remark }) => {
    const flag = FLAGS.get(name)!;
    return `${comment([explain(flag), remark].join(" ").trim())}${setting(flag, value)}`;
  });
  const sections = FLAG_SECTIONS.map(({ title, flags }) => {
    const others = flags.filter((flag) => isFileSetting(flag) && !common.has(flag.name));
    const texts = others.map((flag) => `${comment(explain(flag))}#${setting(flag, flag.default)}`);
    return texts.length === 0 ? "" : `\n# --- ${title} ---\n\n${texts.join("\n")}`;
  });
  return `${HEAD}\n${first.join("\n")}${sections.join("")}`;
}

function setting(flag: FlagDefinition, text: string): string {
  return `${flag.name}: ${writeFileValue(flag, text)}\n`;
}

/** Word-wraps text into lines that start with "# ". */
function comment(text: string): string {
  const lines: string[] = [];
  for (const paragraph of text.split("\n")) {
    let line = "#";
    for (const word of paragraph.split(" ")) {
      if (line.length + 1 + word.length > WIDTH) {
        lines.push(line);
        line = "#";
      }
      line += ` ${word}`;
    }
    lines.push(line);
  }
  return `${lines.join("\n")}\n`;
}
