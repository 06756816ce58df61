import { RangeResponse } from "@kvorum/proto";
import { Election } from "@kvorum/client";
import { toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { type HeldLease, lossError, waitWhileHeld, withLease } from "./held-lease.ts";

interface Campaign extends HeldLease {
  readonly election: Election;
}

/** Prints each new leader until interrupted. */
async function observe(
  context: CommandContext,
  { election, interruption }: Campaign,
): Promise<void> {
  for await (const leader of election.observe({ signal: interruption.signal })) {
    const response = RangeResponse.create({ kvs: [leader] });
    await context.print({ kind: "get", response, valueOnly: false });
  }
  if (!interruption.signal.aborted) throw commandError("elect: observer lost");
}

/** Campaigns, and holds leadership until interrupted. Revoking the lease then resigns. */
async function campaign(
  context: CommandContext,
  { election, lease, interruption }: Campaign,
  proposal: string,
): Promise<void> {
  const { client, call } = await context.session();
  await election.campaign(toBytes(proposal), { signal: interruption.signal });
  const response = await call((options) => client.kv.range({ key: election.key }, options));
  await context.print({ kind: "get", response, valueOnly: false });
  if (!(await waitWhileHeld(election.signal, interruption))) {
    throw lossError("elect: session expired", lease);
  }
}

export const elect: Command = async (context) => {
  const { args, flags, session } = context;
  const [name, proposal] = args;
  if (name === undefined || args.length > 2) {
    throw badArguments("elect takes one election name argument and an optional proposal argument");
  }
  await session();
  const isListening = flags.bool("listen");
  if (proposal === undefined && !isListening) {
    throw badArguments("no proposal argument but -l not set");
  }
  if (proposal !== undefined && isListening) throw badArguments("proposal given but -l is set");
  await withLease(context, {}, async (held) => {
    const state = { ...held, election: new Election(held.lease, toBytes(name)) };
    if (proposal === undefined) await observe(context, state);
    else await campaign(context, state, proposal);
  });
};
