/** `config list`: shows the cluster-wide settings and where the members' own flags differ. */
import type { SettingState } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { type Fact, valueOf } from "../../diagnosis/observations.ts";
import { grouped } from "../../diagnosis/group-by.ts";
import { Prober } from "../../diagnosis/prober.ts";
import { alignedLines } from "../../printers/columns.ts";
import { badArguments } from "../shared/arguments.ts";
import { NO_SETTINGS } from "./config.ts";
import { answerOfKvorum } from "../shared/kvorum-rpc.ts";
import { openCollector } from "../../diagnosis/collect.ts";

interface Setting {
  readonly name: string;
  /** Undefined if each member uses its own flag. */
  readonly cluster: string | undefined;
  /** The flag value of each member that reported one. */
  readonly flags: readonly { readonly member: string; readonly value: string }[];
}

interface Answer {
  readonly member: string;
  readonly settings: Fact<readonly SettingState[]>;
}

function settingOf({ name, cluster }: SettingState, answers: readonly Answer[]): Setting {
  const flags = answers.flatMap(({ member, settings }) => {
    const own = valueOf(settings)?.find((one) => one.name === name);
    return own === undefined ? [] : [{ member, value: own.own }];
  });
  return { name, cluster: cluster || undefined, flags };
}

/** "2GiB (m1, m2), 4GiB (m3)". */
function byValue(flags: Setting["flags"]): string {
  const groups = [...grouped(flags, ({ value }) => value)];
  const texts = groups.map(
    ([value, own]) => `${value} (${own.map(({ member }) => member).join(", ")})`,
  );
  return texts.join(", ");
}

/** Returns the name, the effective value and its source. */
function cells({ name, cluster, flags }: Setting): readonly [string, string, string] {
  if (cluster === undefined) {
    const isSame = flags.every(({ value }) => value === flags[0]?.value);
    return isSame
      ? [name, flags[0]?.value ?? "", "flags"]
      : [name, byValue(flags), "flags, which differ"];
  }
  const others = flags.filter(({ value }) => value !== cluster);
  return [name, cluster, others.length === 0 ? "cluster" : `cluster, not ${byValue(others)}`];
}

export const configList: Command = async (context) => {
  if (context.args.length > 0) throw badArguments("config list takes no arguments");
  const open = await context.session();
  const { header, settings: known } = await answerOfKvorum(
    open.call((options) => open.client.cluster.settings(options)),
    NO_SETTINGS,
  );
  const { members } = await (await openCollector(await context.session())).collect();
  const prober = new Prober(open);
  const answers = await Promise.all(
    members.map(async ({ id, name: member, endpoint, status }): Promise<Answer> => {
      if (id === header?.memberId) return { member, settings: { value: known } };
      if ("missing" in status) return { member, settings: status };
      const ask = prober.ask(endpoint, async (client, options) => {
        return (await client.cluster.settings(options)).settings;
      });
      return { member, settings: await ask };
    }),
  );
  for (const { member, settings } of answers) {
    if ("missing" in settings) {
      context.host.err(`Cannot read the flags of ${member}: ${settings.missing}\n`);
    }
  }
  const settings = known.map((state) => settingOf(state, answers));
  return {
    kind: "listing",
    lines: () => alignedLines(settings.map(cells), () => false),
    table: () => ({ header: ["setting", "value", "from"], rows: settings.map(cells) }),
    json: () => ({
      settings: settings.map(({ name, cluster = null, flags }) => {
        const own = Object.fromEntries(flags.map(({ member, value }) => [member, value]));
        return { name, cluster, flags: own };
      }),
    }),
  };
};
