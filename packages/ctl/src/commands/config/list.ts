/** `config list`: shows the cluster-wide settings, and the member flags that differ from them. */
import type { SettingState } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { type Observation, valueOf } from "../../diagnosis/observations.ts";
import { Prober } from "../../diagnosis/prober.ts";
import { alignLines } from "../../printers/columns.ts";
import { SETTINGS_UNSUPPORTED } from "./config.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";
import { openCollector } from "../../diagnosis/collect.ts";

interface Setting {
  readonly name: string;
  /** Undefined if each member uses its own flag. */
  readonly cluster: string | undefined;
  /** The flag value of each member that reported one. */
  readonly flags: readonly { readonly member: string; readonly value: string }[];
}

interface MemberSettings {
  readonly member: string;
  readonly settings: Observation<readonly SettingState[]>;
}

function toSetting({ name, cluster }: SettingState, responses: readonly MemberSettings[]): Setting {
  const flags = responses.flatMap(({ member, settings }) => {
    const setting = valueOf(settings)?.find((state) => state.name === name);
    return setting === undefined ? [] : [{ member, value: setting.own }];
  });
  return { name, cluster: cluster || undefined, flags };
}

/** "2GiB (m1, m2), 4GiB (m3)". */
function formatFlagValues(flags: Setting["flags"]): string {
  const groups = [...Map.groupBy(flags, ({ value }) => value)];
  const parts = groups.map(
    ([value, own]) => `${value} (${own.map(({ member }) => member).join(", ")})`,
  );
  return parts.join(", ");
}

/** Returns the name, the effective value and its source. */
function toRow({ name, cluster, flags }: Setting): readonly [string, string, string] {
  if (cluster === undefined) {
    const isSame = flags.every(({ value }) => value === flags[0]?.value);
    return isSame
      ? [name, flags[0]?.value ?? "", "flags"]
      : [name, formatFlagValues(flags), "flags, which differ"];
  }
  const overridden = flags.filter(({ value }) => value !== cluster);
  return [
    name,
    cluster,
    overridden.length === 0 ? "cluster" : `cluster, not ${formatFlagValues(overridden)}`,
  ];
}

export const configList: Command = async (context) => {
  if (context.args.length > 0) throw badArguments("config list takes no arguments");
  const openSession = await context.session();
  const { header, settings: respondingSettings } = await withUnsupportedMessage(
    openSession.call((options) => openSession.client.cluster.settings(options)),
    SETTINGS_UNSUPPORTED,
  );
  const { members } = await (await openCollector(await context.session())).collect();
  const prober = new Prober(openSession);
  const responses = await Promise.all(
    members.map(async ({ id, name: member, endpoint, status }): Promise<MemberSettings> => {
      if (id === header?.memberId) return { member, settings: { value: respondingSettings } };
      if ("missing" in status) return { member, settings: status };
      const request = prober.probe(endpoint, async (client, options) => {
        return (await client.cluster.settings(options)).settings;
      });
      return { member, settings: await request };
    }),
  );
  for (const { member, settings } of responses) {
    if ("missing" in settings) {
      context.io.err(`Cannot read the flags of ${member}: ${settings.missing}\n`);
    }
  }
  const settings = respondingSettings.map((state) => toSetting(state, responses));
  return {
    kind: "listing",
    lines: () => alignLines(settings.map(toRow)),
    table: () => ({ header: ["setting", "value", "from"], rows: settings.map(toRow) }),
    json: () => ({
      settings: settings.map(({ name, cluster = null, flags }) => {
        const byMember = Object.fromEntries(flags.map(({ member, value }) => [member, value]));
        return { name, cluster, flags: byMember };
      }),
    }),
  };
};
