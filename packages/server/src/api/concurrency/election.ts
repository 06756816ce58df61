import {
  CampaignResponse,
  Election,
  EtcdError,
  EtcdErrors,
  type LeaderKey,
  LeaderResponse,
  leaveQueue,
  ProclaimResponse,
  ResignResponse,
  unpooled,
  updateInQueue,
} from "@kvorum/proto";
import type { KvInterface, MemberInterface } from "../../member/interfaces.ts";
import { type MethodRegistration, openEnded } from "../../transport/rpc/service.ts";
import { ResponseHeaders } from "../response-headers.ts";
import {
  type ResponseStream,
  scopedServerStream,
  scopedUnary,
  unaryWithHeader,
} from "../caller-scope.ts";
import { waitForWritable } from "../wait-for-writable.ts";
import { findLeader, type ObservedLeader, observeLeader } from "./leaders.ts";
import { type HeldKey, WaitQueue } from "./wait-queue.ts";
import { throwWithoutCode, withoutErrorCodes } from "./without-error-codes.ts";

/** The Election service. `campaign` returns a key; the caller is the leader for as long as that key exists. */
export function electionMethods(member: MemberInterface): MethodRegistration[] {
  const headers = new ResponseHeaders(member);
  const handle = unaryWithHeader(member);
  const acquired = new Set<number>();
  return [
    openEnded(
      handle(
        Election.campaign,
        withoutErrorCodes((scoped, request, call) =>
          new WaitQueue(scoped, EtcdErrors.electionNotLeader, acquired)
            .acquire(request, call.signal)
            .then(toCampaignResponse),
        ),
      ),
    ),
    handle(
      Election.proclaim,
      withoutErrorCodes((scoped, { leader, value }) => proclaim(scoped, leader, value)),
    ),
    scopedUnary(
      member,
      Election.leader,
      withoutErrorCodes(async (scoped, { name }) => {
        const leader = await findLeader(scoped, name);
        if (leader === undefined) throw EtcdError.from(EtcdErrors.electionNoLeader);
        return toLeaderResponse(headers, leader);
      }),
    ),
    openEnded(
      scopedServerStream(member, Election.observe, (scoped, { name }, stream) => {
        const leaders = observeLeader(scoped.withLogin(), unpooled(name), stream.call.signal);
        return observe(leaders, headers, stream);
      }),
    ),
    handle(
      Election.resign,
      withoutErrorCodes((scoped, { leader }) => resign(scoped, leader)),
    ),
  ];
}

/** As in etcd, the header comes from the transaction that added the candidate's key. */
function toCampaignResponse({ name, key, lease, entry }: HeldKey): CampaignResponse {
  const leader = { name, key, rev: entry.createRevision, lease };
  return CampaignResponse.create({ header: entry.header, leader });
}

function toLeaderResponse(
  headers: ResponseHeaders,
  { revision, kv }: ObservedLeader,
): LeaderResponse {
  return LeaderResponse.create({ header: headers.create(revision), kv });
}

/** If the request specifies no lease, the key keeps its current lease. */
async function proclaim(
  member: KvInterface,
  leader: LeaderKey | undefined,
  value: Uint8Array,
): Promise<ProclaimResponse> {
  const { key, rev, lease } = requireLeaderKey(leader);
  const request = updateInQueue(key, rev, { value, lease, ignoreLease: lease === 0n });
  const { succeeded, header } = await member.txn(request);
  if (!succeeded) throw EtcdError.from(EtcdErrors.electionNotLeader);
  return ProclaimResponse.create({ header });
}

/** Resigning succeeds even if the caller is not the leader. */
async function resign(member: KvInterface, leader: LeaderKey | undefined): Promise<ResignResponse> {
  const { key, rev } = requireLeaderKey(leader);
  const { header } = await member.txn(leaveQueue(key, rev));
  return ResignResponse.create({ header });
}

function requireLeaderKey(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw EtcdError.from(EtcdErrors.missingLeader);
  return leader;
}

/** Runs until the call is canceled or a read fails. */
async function observe(
  leaders: AsyncIterable<ObservedLeader>,
  headers: ResponseHeaders,
  { call, sink }: ResponseStream<LeaderResponse>,
): Promise<void> {
  try {
    for await (const leader of leaders) {
      if (!sink.write(toLeaderResponse(headers, leader))) await waitForWritable(call, sink);
    }
  } catch (error) {
    throwWithoutCode(error);
  }
}
