import { CallError, randomLeaseId } from "@kvorum/client";
import type { EtcdError } from "@kvorum/proto";
import { parseInt64, toSafeNumber } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { commandError, CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { toSeconds } from "../../grammar/flag-values.ts";
import { parseLeaseId, singleArgument, unwrapParsed } from "../shared/arguments.ts";
import { findOutcome } from "../shared/find-outcome.ts";
import { formatError } from "../../format-error.ts";

async function withExitCode<T>(promise: Promise<T>, exitCode: number, text = "%s"): Promise<T> {
  try {
    return await promise;
  } catch (error) {
    const message = formatError(error);
    throw new CtlError(
      exitCode,
      text.replace("%s", () => message),
      { cause: error },
    );
  }
}

export const leaseGrant: Command = async ({ args, session }) => {
  const text = singleArgument(args, "lease grant command needs TTL argument");
  const ttl = toSafeNumber(unwrapParsed(parseInt64(toSeconds(text), 10), "bad TTL (%s)"));
  const openSession = await session();
  const ID = randomLeaseId();
  const granted = findOutcome(
    openSession,
    (options) =>
      openSession.client.lease.grant({ ID, TTL: ttl }, { ...options, retry: "repeatable" }),
    async (client, options) => ({ ...(await client.lease.keepAliveOnce(ID, options)), error: "" }),
  );
  const response = await withExitCode(granted, ExitCode.error, "failed to grant lease (%s)");
  return { kind: "leaseGrant", response };
};

export const leaseRevoke: Command = async ({ args, session }) => {
  const id = parseLeaseId(singleArgument(args, "lease revoke command needs 1 argument"));
  const openSession = await session();
  const revoked = findOutcome(
    openSession,
    (options) => openSession.client.lease.revoke(id, options),
    async (client, options) => {
      const { header, TTL } = await client.lease.timeToLive({ ID: id }, options);
      return TTL === -1 ? { header } : undefined;
    },
  );
  const response = await withExitCode(revoked, ExitCode.error, "failed to revoke lease (%s)");
  return { kind: "leaseRevoke", id, response };
};

export const leaseTimeToLive: Command = async ({ args, flags, session }) => {
  const text = singleArgument(args, "lease timetolive command needs lease ID as argument");
  const { client, call } = await session();
  const request = { ID: parseLeaseId(text), keys: flags.bool("keys") };
  const pending = call((options) => client.lease.timeToLive(request, options));
  const response = await withExitCode(pending, ExitCode.badConnection);
  return { kind: "leaseTimeToLive", response, keys: request.keys };
};

export const leaseList: Command = async ({ session }) => {
  const { client, call } = await session();
  const response = await withExitCode(
    call((options) => client.lease.leases(options)),
    ExitCode.badConnection,
  );
  return { kind: "leaseList", response };
};

export const leaseKeepAlive: Command = async ({ path, args, flags, session, print }) => {
  const id = parseLeaseId(
    singleArgument(args, "lease keep-alive command needs lease ID as argument"),
  );
  const { client, call } = await session();
  if (flags.bool("once")) {
    const renewal = call((options) => client.lease.keepAliveOnce(id, options));
    const response = await withExitCode(renewal, ExitCode.badConnection);
    return { kind: "leaseKeepAlive", response };
  }
  try {
    for await (const response of client.lease.keepAlive(id)) {
      await print({ kind: "leaseKeepAlive", response });
    }
  } catch (error) {
    if (!isLeaseNotFound(error)) throw error;
    await print({ kind: "leaseLost", id });
    // etcdctl exits with 0 here.
    if (path[0].isDropIn !== true) {
      // A cluster without a leader expires no lease.
      const text =
        error instanceof CallError
          ? `no renewal succeeded within the TTL, so the lease may have expired; check with ${kvorumctl("lease timetolive", [id.toString(16)])}`
          : "the lease is lost, and so are its keys; grant a new one";
      throw commandError(text, { cause: error });
    }
  }
  return undefined;
};

function isLeaseNotFound(error: unknown): boolean {
  return (error as EtcdError).message === "etcdserver: requested lease not found";
}
