/** Asks the members to erase purged values from their files. */
import type { Client } from "@kvorum/client";
import { EtcdError, EtcdErrors, type EraseRequest, GrpcCode } from "@kvorum/proto";
import { formatKey } from "../../printers/format-key.ts";

const ROOT_REQUIRED_MESSAGE =
  "erasing values from the members' files requires the root role; authenticate as a user that has it";
const UNSUPPORTED_MESSAGE =
  "the endpoint runs a release older than 0.3.0, which does not support erasure; upgrade all members";

export interface MemberErasure {
  /** The member ID in hexadecimal. */
  readonly id: string;
  readonly name: string;
  /** The reason why the member's files may still contain the values; empty on success. */
  readonly error: string;
}

export interface Erasure {
  readonly members: readonly MemberErasure[];
  /** The reason why the whole operation was rejected or aborted. */
  readonly failure?: string;
  /** True if the responding member does not implement the RPC. */
  readonly isUnsupported?: boolean;
}

export function isComplete({ members, failure }: Erasure): boolean {
  return failure === undefined && members.length > 0 && members.every(({ error }) => error === "");
}

/** Returns one message for each reason why files may still contain the values. */
export function erasureErrors({ members, failure }: Erasure): string[] {
  const sanitize = (text: string): string => formatKey(Buffer.from(text));
  return [
    ...members
      .filter(({ error }) => error !== "")
      .map(({ id, name, error }) => {
        const member = name === "" ? id : `${sanitize(name)} (${id})`;
        return `not erased on member ${member}: ${sanitize(error)}`;
      }),
    ...(failure === undefined ? [] : [`not erased: ${sanitize(failure)}`]),
  ];
}

/** Ignores `--command-timeout`: rewriting a large store takes minutes, and the members enforce their own timeouts. */
export async function eraseFiles(client: Client, request: EraseRequest): Promise<Erasure> {
  const members: MemberErasure[] = [];
  try {
    for await (const { memberId, name, error } of client.history.erase(request)) {
      members.push({ id: memberId.toString(16), name, error });
    }
    return { members };
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    if (error.code === GrpcCode.Unimplemented) {
      return { members, failure: UNSUPPORTED_MESSAGE, isUnsupported: true };
    }
    return {
      members,
      failure: error.is(EtcdErrors.permissionDenied) ? ROOT_REQUIRED_MESSAGE : error.message,
    };
  }
}
