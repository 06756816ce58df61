import {
  GreetResponse,
  Invitations,
  type JoinRequest,
  type Setting,
  type SettingFile,
} from "@kvorum/proto";
import type { Clock } from "../env/env.ts";
import type { IssueCredentials, MemberInterface } from "../member/interfaces.ts";
import { type MethodRegistration, unary } from "../rpc/service.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { scopedUnary } from "./caller-scope.ts";
import { requireClusterSupport } from "./cluster-support.ts";

/** The settings and certificates that the daemon provides to joining members. */
export interface JoinConfig {
  /** True if neither clients nor members need a certificate. */
  readonly isOpen: boolean;
  /** The PEM certificate of the CA that signs joining members' certificates, or empty if there is none. */
  readonly caCert: string;
  readonly issue: IssueCredentials;
  /** Flags that the operator must set on a joining member. */
  readonly neededFlags: readonly string[];
  /** Flags that should be identical on all members. */
  readonly settings: readonly Setting[];
  /** Returns the files the joining member needs, including a certificate for its key. */
  files(request: JoinRequest): Promise<SettingFile[]>;
}

export interface InvitationMethodsOptions {
  readonly joinConfig: JoinConfig;
  readonly clock: Clock;
}

/** The `kvorumpb.Invitations` service, a Kvorum extension. */
export function invitationMethods(
  member: MemberInterface,
  { joinConfig, clock }: InvitationMethodsOptions,
): MethodRegistration[] {
  const { complete } = new ResponseHeaders(member);
  const requireSupport = (): Promise<void> =>
    requireClusterSupport("invitation", "invitations", member);
  return [
    scopedUnary(
      member,
      Invitations.create,
      async (scoped, request) => {
        await requireSupport();
        const created = await scoped.invitations.create(request, joinConfig.issue);
        return { ...created, neededFlags: [...joinConfig.neededFlags] };
      },
      complete,
    ),
    unary(
      Invitations.greet,
      () => {
        const { caCert } = joinConfig;
        return GreetResponse.create({ authority: caCert, time: Math.floor(clock.wallMs()) });
      },
      complete,
    ),
    // The joining member has no user yet; the invitation is its credential.
    unary(
      Invitations.join,
      async (request) => {
        await requireSupport();
        // This can fail, so do it before changing the membership.
        const files = await joinConfig.files(request);
        const response = await member.invitations.join(request, joinConfig.isOpen);
        return { ...response, settings: [...joinConfig.settings], files };
      },
      complete,
    ),
  ];
}
