import {
  GreetResponse,
  InvitationListResponse,
  InvitationRevokeResponse,
  Invitations,
  type JoinRequest,
  PreflightResponse,
  type Setting,
  WithdrawResponse,
  type MethodDefinition,
} from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { findReleaseRefusal } from "../../base/lib/version.ts";
import type { MemberInterface, ApiExtension } from "../../member/interfaces.ts";
import type { IssueCredentials, InvitationService } from "./invitation-service.ts";
import type { AdmissionConfig } from "./admission-service.ts";
import { type MethodRegistration, unary } from "../../transport/rpc/service.ts";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { unaryWithHeader } from "../../api/caller-scope.ts";

/** The settings and certificates that the daemon provides to joining members. */
export interface JoinConfig extends AdmissionConfig {
  /** Returns the PEM certificate of the CA that this member's tokens pin, or an empty string without TLS. */
  caCert(): Promise<string>;
  readonly issue: IssueCredentials;
  /** Returns the flags that the operator must set on a joining member. */
  neededFlags(): Promise<readonly string[]>;
  /** Flags that should be identical on all members. */
  readonly settings: readonly Setting[];
}

export interface InvitationMethodsOptions {
  readonly service: InvitationService;
  readonly joinConfig: JoinConfig;
  readonly clock: Clock;
}

/** The `kvorumpb.Invitations` service. */
export function invitationMethods(
  member: MemberInterface,
  options: InvitationMethodsOptions,
): ApiExtension {
  const { service, joinConfig } = options;
  const handle = unaryWithHeader(member);
  const joinerMethods = createJoinerMethods(member, options);
  const methods = [
    handle(Invitations.create, async (scoped, request) => {
      await member.requireExtension(request.readReplica ? "read replicas" : "invitations");
      const neededFlags = [...(await joinConfig.neededFlags())];
      scoped.checkRoot();
      return {
        ...(await service.create(request, joinConfig.issue, scoped.getCaller)),
        neededFlags,
      };
    }),
    handle(Invitations.list, async (scoped) => {
      scoped.checkRoot();
      return InvitationListResponse.create({ invitations: await service.list() });
    }),
    handle(Invitations.revoke, async (scoped, { ids }) => {
      scoped.checkRoot();
      const revoked = await service.revoke(ids, scoped.getCaller);
      return InvitationRevokeResponse.create({ revoked });
    }),
    ...joinerMethods,
  ];
  return { methods, joinerMethods };
}

/** The methods that a joining member calls. It has no user yet; the invitation is its credential. */
function createJoinerMethods(
  member: MemberInterface,
  { service: { admissions }, joinConfig, clock }: InvitationMethodsOptions,
): MethodRegistration[] {
  const { complete } = new ResponseHeaders(member);
  const handle = <Request, Response extends Parameters<typeof complete>[0]>(
    method: MethodDefinition<Request, Response>,
    handler: (request: Request) => Promise<Response>,
  ) => unary(method, handler, complete);
  return [
    handle(Invitations.greet, async () => {
      const authority = await joinConfig.caCert();
      return GreetResponse.create({ authority, time: Math.floor(clock.wallMs()) });
    }),
    handle(Invitations.preflight, async (request) => {
      await requireSupport(member, request);
      const peerUrls = await admissions.preflight(request, joinConfig);
      const neededFlags = [...(await joinConfig.neededFlags())];
      return PreflightResponse.create({
        settings: settingsFor(request, joinConfig),
        neededFlags,
        peerUrls,
        readReplica: request.readReplica,
      });
    }),
    handle(Invitations.join, async (request) => {
      await requireSupport(member, request);
      const response = await admissions.join(request, joinConfig);
      return { ...response, settings: settingsFor(request, joinConfig) };
    }),
    handle(Invitations.withdraw, async (request) => {
      await admissions.withdraw(request, joinConfig);
      return WithdrawResponse.create();
    }),
  ];
}

async function requireSupport(member: MemberInterface, request: JoinRequest): Promise<void> {
  await member.requireExtension(request.readReplica ? "read replicas" : "invitations");
  const refusal = findReleaseRefusal("the joining host", request.release);
  if (refusal !== undefined) throw failedPrecondition(refusal);
}

/** A member refuses to start with a saved flag that its release does not know. */
function settingsFor({ knownFlags }: JoinRequest, { settings }: JoinConfig): Setting[] {
  return settings.filter(({ flag }) => knownFlags.includes(flag));
}
