/** `block list`: shows the clients whose requests the members reject. */
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { failuresOf, responsesOf } from "../../diagnosis/traffic/member-finder.ts";
import { printAnswers, requireAnyAnswer } from "./answers.ts";
import { listConnections } from "./client-list.ts";
import { blockJson, blockLines, blocksOf, findMembers } from "./connections.ts";

const ALL_CLIENTS = { user: "", address: "", connection: undefined };

export const blockList: Command = async (context) => {
  if (context.args.length > 0) throw badArguments("block list takes no arguments");
  const answers = await listConnections(await findMembers(context), ALL_CLIENTS, 1);
  requireAnyAnswer(answers);
  const responses = responsesOf(answers);
  const blocks = blocksOf(responses);
  const expected = responses.map(({ member }) => member);
  return printAnswers(context, answers, {
    kind: "listing",
    lines: () => (blocks.length === 0 ? ["No blocks."] : blockLines(blocks, { expected })),
    table: () => ({
      header: ["member", "user", "address", "seconds left"],
      rows: blocks.map(({ member, user, address, remainingMs }) => [
        member,
        user || "-",
        address || "-",
        String(Math.ceil(remainingMs / 1000)),
      ]),
    }),
    json: () => ({ blocks: blocks.map(blockJson), missing: failuresOf(answers) }),
  });
};
