import { Barrier, DoubleBarrier } from "@kvorum/client";
import { toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError, CtlError } from "../../ctl-error.ts";
import { textListing } from "../../report.ts";
import { withLease, leaseTimingFromFlags, LOST, runWhileHeld } from "./held-lease.ts";

const LOST_MESSAGE = "lost the barrier slot; the program was terminated";

function parseBarrierName({ args }: CommandContext, command: string): Uint8Array {
  const [name] = args;
  if (name === undefined || name === "" || args.length > 1) {
    throw badArguments(`barrier ${command} takes a barrier name`);
  }
  return toBytes(name);
}

export const barrierHold: Command = async (context) => {
  const name = parseBarrierName(context, "hold");
  const { client, call } = await context.session();
  await call((options) => new Barrier(client, name).hold(options));
  return textListing(["held"], { state: "held" });
};

export const barrierRelease: Command = async (context) => {
  const name = parseBarrierName(context, "release");
  const { client, call } = await context.session();
  await call((options) => new Barrier(client, name).release(options));
  return textListing(["released"], { state: "released" });
};

export const barrierWait: Command = async (context) => {
  const name = parseBarrierName(context, "wait");
  const { client, call } = await context.session();
  // Waiting for the barrier has no timeout, so first check that the cluster responds within the command timeout.
  await call((options) => client.kv.get(name, options));
  await new Barrier(client, name).wait();
  return textListing(["released"], { state: "released" });
};

/** Waits for all participants to enter, runs the program if there is one, and waits for all to leave. */
export const barrierEnter: Command = async (context) => {
  const { args, flags, io } = context;
  const [name, countArgument = "", ...program] = args;
  const count = /^[1-9]\d{0,8}$/.test(countArgument) ? Number(countArgument) : undefined;
  if (name === undefined || name === "" || count === undefined) {
    throw badArguments(
      "barrier enter takes a barrier name, a participant count and an optional command to execute",
    );
  }
  await withLease(
    context,
    leaseTimingFromFlags(flags, program),
    async ({ lease, interruption }) => {
      const { signal } = interruption;
      const barrier = new DoubleBarrier(lease, toBytes(name), count);
      await barrier.enter({ signal });
      const failure =
        program.length === 0
          ? undefined
          : await runWhileHeld(context, { held: barrier.signal, interruption: signal }, program, {
              env: io.env,
            });
      if (failure === LOST) throw commandError(LOST_MESSAGE);
      // After an interruption, the revocation of the lease leaves the barrier.
      if (failure === undefined || !signal.aborted) await barrier.leave({ signal });
      if (failure !== undefined) throw new CtlError(failure.exitCode, failure.message);
    },
  );
};
