import {
  GreetResponse,
  Invitations,
  type JoinRequest,
  type Setting,
  type SettingFile,
} from "@kvorum/proto";
import type { Clock } from "../env/env.ts";
import type { IssuePass, MemberPort } from "../member/ports.ts";
import { type MethodRegistration, unary } from "../rpc/service.ts";
import { Headers } from "./header.ts";
import { unaryFor } from "./on-behalf.ts";
import { refuseBefore } from "./release-gate.ts";

/** The settings and certificates that the daemon provides to joining members. */
export interface Newcomers {
  /** True if neither clients nor members need a certificate. */
  readonly isOpen: boolean;
  /** The PEM certificate of the CA that signs joining members' certificates, or empty if there is none. */
  readonly authority: string;
  readonly issue: IssuePass;
  /** Flags that the operator must set on a joining member. */
  readonly neededFlags: readonly string[];
  /** Flags that should be identical on all members. */
  readonly settings: readonly Setting[];
  /** Returns the files the joining member needs, including a certificate for its key. */
  files(request: JoinRequest): Promise<SettingFile[]>;
}

export interface InvitationMethodsOptions {
  readonly newcomers: Newcomers;
  readonly clock: Clock;
}

/** The `kvorumpb.Invitations` service, a Kvorum extension. */
export function invitationMethods(
  member: MemberPort,
  { newcomers, clock }: InvitationMethodsOptions,
): MethodRegistration[] {
  const { complete } = new Headers(member);
  const refuseTooEarly = (): Promise<void> => refuseBefore("invitation", "invitations", member);
  return [
    unaryFor(
      member,
      Invitations.create,
      async (own, request) => {
        await refuseTooEarly();
        const created = await own.invitations.create(request, newcomers.issue);
        return { ...created, neededFlags: [...newcomers.neededFlags] };
      },
      complete,
    ),
    unary(
      Invitations.greet,
      () => {
        const { authority } = newcomers;
        return GreetResponse.create({ authority, time: Math.floor(clock.wallMs()) });
      },
      complete,
    ),
    // The joining member has no user yet; the invitation is its credential.
    unary(
      Invitations.join,
      async (request) => {
        await refuseTooEarly();
        // This can fail, so do it before changing the membership.
        const files = await newcomers.files(request);
        const response = await member.invitations.join(request, newcomers.isOpen);
        return { ...response, settings: [...newcomers.settings], files };
      },
      complete,
    ),
  ];
}
