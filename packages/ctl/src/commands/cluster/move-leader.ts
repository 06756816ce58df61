import type { MoveLeaderResponse } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { ExitCode } from "../../exit-codes.ts";
import { singleArgument } from "../shared/arguments.ts";
import { changeMember } from "./change-member.ts";
import type { Session } from "../../session/session.ts";
import { explainingRefusal, LeaderNotListedError } from "./explain-refusal.ts";

interface Transfer {
  readonly from: bigint;
  readonly response: MoveLeaderResponse;
}

/** Only the leader accepts the request, so it must be among the endpoints. All are asked at once, as one may be down. */
async function transfer({ client, call, endpoints }: Session, to: bigint): Promise<Transfer> {
  const notListed = new LeaderNotListedError(
    ExitCode.badArgs,
    `no leader endpoint given at [${endpoints.join(" ")}]`,
  );
  const found = new AbortController();
  const candidates = endpoints.map(async (endpoint) => {
    const { header, leader } = await call((options) =>
      client.maintenance.status(endpoint, { ...options, signal: found.signal }),
    );
    if (header?.memberId !== leader) throw notListed;
    return { endpoint, from: leader };
  });
  const { endpoint, from } = await Promise.any(candidates).catch(({ errors }: AggregateError) => {
    throw (errors as Error[]).find((error) => error !== notListed) ?? notListed;
  });
  found.abort();
  const response = await call((options) => client.maintenance.moveLeader(endpoint, to, options));
  return { from, response };
}

export const moveLeader: Command = explainingRefusal(
  "transfer leadership to",
  async ({ args, session }) => {
    const member = singleArgument(args, "move-leader command needs 1 argument");
    const openSession = await session();
    const apply = (id: bigint): Promise<Transfer> => transfer(openSession, id);
    const { id: to, response } = await changeMember(openSession, member, apply, "%s");
    return { kind: "moveLeader", from: response.from, to, response: response.response };
  },
);
