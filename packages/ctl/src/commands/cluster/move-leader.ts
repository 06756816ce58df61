import { EtcdError, EtcdErrors, type MoveLeaderResponse } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { CtlError, Explanation } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { formatError } from "../../format-error.ts";
import { hexId } from "../../printers/table-data.ts";
import { changeMember, listMembers } from "./change-member.ts";
import type { Session } from "../../session/session.ts";
import { badArguments } from "../shared/arguments.ts";

interface Transfer {
  readonly from: bigint;
  readonly response: MoveLeaderResponse;
}

/** Only the leader accepts the request, so it must be among the endpoints. All are asked at once, as one may be down. */
async function transfer({ client, call, endpoints }: Session, to: bigint): Promise<Transfer> {
  const notListed = badArguments(`no leader endpoint given at [${endpoints.join(" ")}]`);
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

/** Keeps etcdctl's message as the last line, because scripts may match it. */
async function explainReplica(session: Session, id: bigint, error: unknown): Promise<unknown> {
  if (!(error instanceof EtcdError && error.is(EtcdErrors.badLeaderTransferee))) return error;
  const list = await listMembers(session);
  const member = "value" in list ? list.value.find(({ ID }) => ID === id) : undefined;
  if (member?.isReadReplica !== true) return error;
  const reason = `a read replica cannot lead: choose a voter, or first run kvorumctl member promote ${hexId(id)}`;
  return new CtlError(ExitCode.error, formatError(error), { cause: new Explanation(reason) });
}

export const moveLeader: Command = async ({ args, session }) => {
  const [member] = args;
  if (member === undefined || args.length !== 1) {
    throw badArguments("move-leader command needs 1 argument");
  }
  const openSession = await session();
  const { id: to, response } = await changeMember(openSession, member, {
    invalidIdMessage: "%s",
    apply: (id) =>
      transfer(openSession, id).catch(async (error: unknown) => {
        throw await explainReplica(openSession, id, error);
      }),
  });
  return { kind: "moveLeader", from: response.from, to, response: response.response };
};
