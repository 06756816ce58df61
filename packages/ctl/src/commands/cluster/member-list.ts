import { hideEndpointPasswords } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { isSerializable } from "../shared/arguments.ts";

export const memberList: Command = async ({ flags, session }) => {
  const linearizable = !isSerializable(flags.string("consistency"), "l");
  const { client, call } = await session();
  const response = await call((options) => client.cluster.memberList({ ...options, linearizable }));
  const members = response.members.map((member) => ({
    ...member,
    peerURLs: member.peerURLs.map(hideEndpointPasswords),
    clientURLs: member.clientURLs.map(hideEndpointPasswords),
  }));
  return { kind: "memberList", response: { ...response, members } };
};
