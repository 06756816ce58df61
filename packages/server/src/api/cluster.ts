import {
  Cluster,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
} from "@kvorum/proto";
import type { MemberPort } from "../member/ports.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { Headers } from "./header.ts";
import { unaryFor } from "./caller-scope.ts";
import { checkedPeerUrls } from "./validate.ts";

/** The Cluster service. Its response headers carry no revision. */
export function clusterMethods(member: MemberPort): MethodRegistration[] {
  const headers = new Headers(member);
  return [
    unaryFor(member, Cluster.memberAdd, async (scoped, { peerURLs, isLearner }) => {
      const added = await scoped.memberAdd(checkedPeerUrls(peerURLs), isLearner);
      return MemberAddResponse.create({ header: headers.create(0), ...added });
    }),
    unaryFor(member, Cluster.memberRemove, async (scoped, { ID }) => {
      const members = await scoped.memberRemove(ID);
      return MemberRemoveResponse.create({ header: headers.create(0), members });
    }),
    unaryFor(member, Cluster.memberUpdate, async (scoped, { ID, peerURLs }) => {
      const members = await scoped.memberUpdate(ID, peerURLs);
      return MemberUpdateResponse.create({ header: headers.create(0), members });
    }),
    unaryFor(member, Cluster.memberList, async (scoped, { linearizable }) => {
      const members = await scoped.memberList(linearizable);
      return MemberListResponse.create({ header: headers.create(0), members });
    }),
    unaryFor(member, Cluster.memberPromote, async (scoped, { ID }) => {
      const members = await scoped.memberPromote(ID);
      return MemberPromoteResponse.create({ header: headers.create(0), members });
    }),
  ];
}
