/** Has the members remove purged values from their files. */
import type { Client } from "@kvorum/client";
import { EtcdError, EtcdErrors, type EraseRequest, GrpcCode } from "@kvorum/proto";
import { shown } from "../../printers/key-text.ts";

const NOT_ROOT = "erasing the members' files needs the role root; sign in with it";
const TOO_OLD = "the endpoint runs a release before 0.3.0, which cannot erase; upgrade all members";

export interface MemberErasure {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  /** Why its files may still hold the values; empty if they do not. */
  readonly error: string;
}

export interface Erasure {
  readonly members: readonly MemberErasure[];
  /** Why the job as a whole was refused or broke off. */
  readonly failure?: string;
  /** True if the answering member does not know the request. */
  readonly isTooOld?: boolean;
}

export function isComplete({ members, failure }: Erasure): boolean {
  return failure === undefined && members.length > 0 && members.every(({ error }) => error === "");
}

/** One sentence for each reason why files may still hold the values. */
export function obstacles({ members, failure }: Erasure): string[] {
  const safe = (text: string): string => shown(Buffer.from(text));
  return [
    ...members
      .filter(({ error }) => error !== "")
      .map(({ id, name, error }) => {
        const member = name === "" ? id : `${safe(name)} (${id})`;
        return `not erased on member ${member}: ${safe(error)}`;
      }),
    ...(failure === undefined ? [] : [`not erased: ${safe(failure)}`]),
  ];
}

/** Takes no `--command-timeout`: rewriting a large store takes minutes, and the members limit their own waits. */
export async function eraseFiles(client: Client, request: EraseRequest): Promise<Erasure> {
  const members: MemberErasure[] = [];
  try {
    for await (const { memberId, name, error } of client.history.erase(request)) {
      members.push({ id: memberId.toString(16), name, error });
    }
    return { members };
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    if (error.code === GrpcCode.Unimplemented) return { members, failure: TOO_OLD, isTooOld: true };
    return { members, failure: error.is(EtcdErrors.permissionDenied) ? NOT_ROOT : error.message };
  }
}
