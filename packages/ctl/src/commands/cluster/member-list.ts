import type { Command } from "../../command.ts";
import { isSerializable } from "../shared/arguments.ts";

export const memberList: Command = async ({ flags, session }) => {
  const linearizable = !isSerializable(flags.string("consistency"), "l");
  const { client, call } = await session();
  const response = await call((options) => client.cluster.memberList({ ...options, linearizable }));
  return { kind: "memberList", response };
};
