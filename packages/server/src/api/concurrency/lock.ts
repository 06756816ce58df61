import {
  DeleteRangeRequest,
  EtcdErrors,
  Lock,
  type LockRequest,
  LockResponse,
  type UnlockRequest,
  UnlockResponse,
} from "@kvorum/proto";
import type { MemberPort } from "../../member/ports.ts";
import { type Call, type MethodRegistration, openEnded } from "../../rpc/service.ts";
import { Headers } from "../header.ts";
import { unaryFor } from "../caller-scope.ts";
import { WaitQueue } from "./wait-queue.ts";
import { withoutErrorCodes } from "./without-error-codes.ts";

/** The Lock service. `lock` returns a key; the caller holds the lock for as long as that key exists. */
export function lockMethods(member: MemberPort): MethodRegistration[] {
  const { complete } = new Headers(member);
  return [
    openEnded(unaryFor(member, Lock.lock, withoutErrorCodes(lock), complete)),
    unaryFor(member, Lock.unlock, withoutErrorCodes(unlock), complete),
  ];
}

async function lock(
  member: MemberPort,
  { name, lease }: LockRequest,
  { signal }: Call,
): Promise<LockResponse> {
  const queue = new WaitQueue(member, EtcdErrors.sessionExpired);
  const { header, key } = await queue.acquire({ name, lease }, signal);
  return LockResponse.create({ header, key });
}

async function unlock(member: MemberPort, { key }: UnlockRequest): Promise<UnlockResponse> {
  const { header } = await member.deleteRange(DeleteRangeRequest.create({ key }));
  return UnlockResponse.create({ header });
}
