/** `group members`: lists a group's members and, with `--watch`, follows membership changes. */
import { Group, type GroupMember } from "@kvorum/client";
import { toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { formatKey, textField } from "../../printers/format-key.ts";
import { trapSignals } from "../../io/signals.ts";
import { alignLines } from "../../printers/columns.ts";

const formatName = ({ name }: GroupMember): string => formatKey(toBytes(name));

function memberJson({
  name,
  value,
  createRevision,
}: GroupMember): Readonly<Record<string, unknown>> {
  return { name, ...textField("value", value), joinedAt: createRevision };
}

/** Prints the current members, then every join, departure and value change until interrupted. */
async function watchMembers({ print }: CommandContext, group: Group): Promise<void> {
  using interruption = trapSignals();
  const printEvents = async (event: string, members: readonly GroupMember[]): Promise<void> => {
    for (const member of members) {
      const line = `${event} ${formatName(member)}${event === "left" ? "" : ` ${formatKey(member.value)}`}`;
      const json = (): unknown => ({ event, ...memberJson(member) });
      await print({ kind: "listing", lines: () => [line.trimEnd()], json });
    }
  };
  for await (const { joined, left, changed } of group.watch({ signal: interruption.signal })) {
    await printEvents("left", left);
    await printEvents("joined", joined);
    await printEvents("changed", changed);
  }
}

export const groupMembers: Command = async (context) => {
  const [name, ...extra] = context.args;
  if (name === undefined || extra.length > 0) throw badArguments("group members takes one group");
  const { client, call } = await context.session();
  const group = new Group(client, toBytes(name.replace(/\/$/, "")));
  if (context.flags.bool("watch")) {
    await watchMembers(context, group);
    return undefined;
  }
  const members = await call((options) => group.members(options));
  const rows = members.map((member) => [formatName(member), formatKey(member.value)]);
  return {
    kind: "listing",
    lines: () => alignLines(rows, () => false).map((line) => line.trimEnd()),
    table: () => ({ header: ["name", "value"], rows }),
    json: () => ({ members: members.map(memberJson) }),
  };
};
