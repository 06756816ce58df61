/** Migration from etcd. Only this file is always loaded. It finalizes a migration, and loads the rest on demand. */
import { ClusterMemberAttrSetRequest, FinalizeResponse, Migration } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { scopedUnary } from "../../api/caller-scope.ts";
import { MEMBER } from "../../auth/caller.ts";
import { LOCAL_BUILD, supports } from "../../lib/capabilities.ts";
import { failedPrecondition } from "../../lib/status-errors.ts";
import type { Feature, FeatureHost } from "../../member/feature.ts";
import type { ApiExtension, MemberInterface } from "../../member/interfaces.ts";
import type { OpenedMember } from "../../member/open-member.ts";
import { formatId } from "../../membership/member.ts";

export interface MigrationDeps {
  /** Called for a member of a cluster that is migrating. Unset where etcd's protocol is not available. */
  readonly openMigration?: (opened: OpenedMember) => Promise<Feature>;
}

export function migrationFeature({ openMigration }: MigrationDeps): Feature {
  let migration: Feature | undefined;
  return {
    async open(opened) {
      if (opened.joinsEtcd || opened.state.cluster.isMigrating) {
        migration = await openMigration?.(opened);
      }
    },
    attach: (host) => ({
      ...migration?.attach(host),
      api: (member) => migrationMethods(member, host),
    }),
  };
}

function migrationMethods(member: MemberInterface, host: FeatureHost): ApiExtension {
  const headers = new ResponseHeaders(member);
  const finalize = scopedUnary(member, Migration.finalize, async (scoped) => {
    scoped.checkRoot();
    const changed = await finalizeMigration(host);
    return FinalizeResponse.create({ header: headers.create(0), changed });
  });
  return { methods: [finalize] };
}

async function finalizeMigration({
  state,
  core,
  opened,
  settings,
  deps,
}: FeatureHost): Promise<boolean> {
  const memberID = opened.identity.memberId;
  await core.reads.wait();
  if (!state.cluster.isMigrating) return false;
  const members = state.cluster.members();
  for (const { id, name } of members) {
    if (id === memberID || supports(core.transport.build(id) ?? {}, "etcd-migration")) continue;
    throw failedPrecondition(
      `member ${quote(name)} (${formatId(id)}) runs etcd or is not connected: start it with Kvorum, or remove it`,
    );
  }
  const request = ClusterMemberAttrSetRequest.create({
    memberID,
    memberAttributes: { name: settings.name, clientUrls: [...settings.clientURLs] },
    release: LOCAL_BUILD.release,
    capabilities: [...LOCAL_BUILD.capabilities],
    finalizedMembers: members.map(({ id }) => id),
  });
  await core.proposals.submit("clusterMemberAttrSet", request, MEMBER);
  if (state.cluster.isMigrating) {
    throw failedPrecondition("the members have changed in the meantime: try again");
  }
  deps.env.log.info("finalized the migration from etcd");
  return true;
}
