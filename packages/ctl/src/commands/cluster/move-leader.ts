import type { MoveLeaderResponse } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { changeMember } from "./change-member.ts";
import type { Session } from "../../session/session.ts";
import { badArguments } from "../shared/arguments.ts";

interface Transfer {
  readonly from: bigint;
  readonly response: MoveLeaderResponse;
}

/** Only the leader accepts the request, so it must be among the endpoints. */
async function transfer({ client, call, endpoints }: Session, to: bigint): Promise<Transfer> {
  for (const endpoint of endpoints) {
    const status = await call((options) => client.maintenance.status(endpoint, options));
    const from = status.leader;
    if (status.header?.memberId !== from) continue;
    const response = await call((options) => client.maintenance.moveLeader(endpoint, to, options));
    return { from, response };
  }
  throw badArguments(`no leader endpoint given at [${endpoints.join(" ")}]`);
}

export const moveLeader: Command = async ({ args, session }) => {
  const [member] = args;
  if (member === undefined || args.length !== 1) {
    throw badArguments("move-leader command needs 1 argument");
  }
  const openSession = await session();
  const { id: to, response } = await changeMember(openSession, member, {
    invalidIdMessage: "%s",
    apply: (id) => transfer(openSession, id),
  });
  return { kind: "moveLeader", from: response.from, to, response: response.response };
};
