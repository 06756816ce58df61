/** Connects a command's clients to the members that its context has learned. */
import type { Client, ClientOptions } from "@kvorum/client";
import type { Context } from "../contexts/context-file.ts";
import { foreignClusters } from "../contexts/expected-cluster.ts";
import type { MemberChoice } from "../contexts/member-choice.ts";
import { MemberFollower } from "../contexts/member-follower.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { warnOnce } from "../io/log.ts";
import type { Verify } from "./authenticated-client.ts";

/** A context's own endpoints. A command that surveys its endpoints starts with these, so that learned ones cannot delay it. */
export interface OwnEndpoints {
  readonly endpoints: readonly string[];
  /** Reports whether the context's cluster responds at one of them. */
  readonly responds: () => Promise<boolean>;
}

export interface ContextRoute {
  /** Returns undefined unless all of them lead to members, and the command may also use others. */
  readonly getOwn: () => OwnEndpoints | undefined;
  /** The endpoints for `Session.endpoints`. */
  readonly getEndpoints: () => readonly string[];
  readonly options: Partial<ClientOptions>;
  /** Returns the endpoints for a further client, which may include members that were learned since the first. */
  readonly getCandidates: () => readonly string[];
  readonly verify: Verify;
  /** False while the context knows only one address, in which case `verify` accepts every endpoint. */
  readonly isVerified: () => boolean;
  /** Set if the route changes the client's endpoints. Returns false once the command has done so too. */
  readonly isIntact?: () => boolean;
  readonly start: (client: Client) => void;
  readonly close: () => void;
}

export interface RouteRequest {
  readonly context: Context;
  /** `explicit` means that the endpoints come from a flag or a variable, and only the credentials from the context. */
  readonly choice: MemberChoice | "explicit";
  readonly options: ClientOptions;
  readonly flags: FlagValues;
  readonly isDiagnostic?: boolean;
  /** Makes the command look for a restored cluster at the addresses that it does not use. */
  readonly surveysMembers?: boolean;
}

async function responds({ options, flags }: RouteRequest, clusterId: bigint): Promise<boolean> {
  const { probeAny } = await import("../contexts/probe.ts");
  const timeoutMs = flags.milliseconds("command-timeout");
  return probeAny(options, async (probe) => {
    if ((await probe.readClusterId(timeoutMs)) === clusterId) return true;
    throw new Error(`${probe.endpoint} belongs to another cluster`);
  }).catch(() => false);
}

function findOwn(
  request: RouteRequest,
  { check, endpoints }: MemberFollower,
): OwnEndpoints | undefined {
  const own = request.options.endpoints;
  const isIntact = own.every((endpoint) => endpoints.includes(endpoint));
  if (check === undefined || !isIntact || endpoints.length === own.length) return undefined;
  return { endpoints: own, responds: () => responds(request, check.id) };
}

export function routeContext(request: RouteRequest, io: Io): ContextRoute {
  const { context, choice, options, flags, isDiagnostic } = request;
  const warn = warnOnce(io);
  const timeoutMs = flags.milliseconds("command-timeout");
  const foreign = foreignClusters(context, io.env);
  const follower = new MemberFollower(context, io.env, {
    foreignIds: foreign.foreignClusterIds,
    options,
    timeoutMs,
    warn,
    isDiagnostic,
  });
  const follows = choice === "any";
  const former = options.endpoints.filter((endpoint) => !follower.endpoints.includes(endpoint));
  if (choice === "given" && former.length > 0) {
    warn(
      `this command uses only the endpoints of context ${context.name}, and no member advertises ${former.join(",")} any more; ` +
        `the members are at ${follower.endpoints.join(",")}`,
    );
  }
  const endpoints = follows ? follower.candidates : options.endpoints;
  const closed = new AbortController();
  const isExplicit = choice === "explicit";
  return {
    getOwn: () => (follows ? findOwn(request, follower) : undefined),
    getEndpoints: () => (follows ? follower.endpoints : endpoints),
    getCandidates: () => (follows ? follower.candidates : endpoints),
    options: {
      endpoints,
      ...(endpoints.length > 1 &&
        !isExplicit &&
        follower.check && { ...follower.check.clientOptions, ...foreign }),
      ...(!isExplicit && { onMembers: follower.onMembers }),
      isRestored: (id, reported) => follower.check?.follow(id, reported) ?? true,
    },
    isVerified: () => follower.check !== undefined,
    verify: async (...call) => follower.check?.verify(...call),
    ...(follows && { isIntact: () => follower.isIntact }),
    start: (client) => {
      if (!isExplicit) follower.start(client, follows);
      if (request.surveysMembers === true) void follower.check?.surveyUntil(closed.signal);
    },
    close: () => {
      closed.abort();
      follower.close();
    },
  };
}
