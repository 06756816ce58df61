/** Migration from etcd. This file finalizes a migration and deletes etcd's files, and loads the rest on demand. */
import {
  CleanupResponse,
  ClusterMemberAttrSetRequest,
  FinalizeResponse,
  Migration,
} from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { ResponseHeaders } from "../../api/response-headers.ts";
import { scopedUnary } from "../../api/caller-scope.ts";
import { MEMBER } from "../../store/auth/caller.ts";
import type { CallState } from "../../base/lib/call-state.ts";
import { LOCAL_BUILD } from "../../base/lib/capabilities.ts";
import { toError } from "../../base/lib/error-code.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import type { Feature, FeatureHost } from "../../member/feature.ts";
import type { ApiExtension, MemberInterface } from "../../member/interfaces.ts";
import type { OpenedMember } from "../../member/open-member.ts";
import { formatId } from "../../store/membership/member.ts";
import { KeptFiles } from "./kept-files.ts";
import { createMigrationRules, type EtcdEntryObserver, type MixedRole } from "./migration-rules.ts";
import type { ExtensionPoint } from "../../member/extension-point.ts";

export interface MigrationDeps {
  /** Called for a member of a cluster that is migrating. Unset where etcd's protocol is not available. */
  readonly openMigration?: (opened: OpenedMember) => Promise<Feature & MixedRole>;
}

const KEPT_FILES_CHECK_MS = 5_000;

export function migrationFeature(
  { openMigration }: MigrationDeps,
  observer: EtcdEntryObserver,
  etcdFiles: ExtensionPoint<{ findDirectories(): Promise<readonly string[]> }>,
): Feature {
  let migration: (Feature & MixedRole) | undefined;
  return {
    async open(opened) {
      if (opened.joinsEtcd || opened.state.cluster.isMigrating) {
        migration = await openMigration?.(opened);
      }
    },
    attach(host) {
      const running = migration?.attach(host);
      const { fs, log } = host.deps.env;
      const kept = new KeptFiles(fs, host.opened.store.dataDirectory, host.settings.walDirectory);
      etcdFiles.provide({ findDirectories: () => kept.refresh() });
      const { state, proposals } = host;
      host.clusterRules.provide(createMigrationRules({ state, proposals, observer }, migration));
      // A member that cannot speak etcd's protocol was never converted.
      let nextCheckMs = openMigration === undefined ? Infinity : 0;
      return {
        ...running,
        tick(nowMs) {
          running?.tick?.(nowMs);
          if (nowMs < nextCheckMs || kept.paths?.length === 0) return;
          nextCheckMs = nowMs + KEPT_FILES_CHECK_MS;
          kept
            .refresh()
            .catch((error: unknown) => log.debug("failed to look for etcd's files", { error }));
        },
        details: () => ({
          ...running?.details?.(),
          ...(kept.paths?.length ? { etcdFiles: kept.paths } : {}),
        }),
        api: (member) => migrationMethods(member, host, kept),
      };
    },
  };
}

function migrationMethods(
  member: MemberInterface,
  host: FeatureHost,
  kept: KeptFiles,
): ApiExtension {
  const headers = new ResponseHeaders(member);
  const finalize = scopedUnary(member, Migration.finalize, async (scoped, _request, call) => {
    scoped.checkRoot();
    const changed = await finalizeMigration(host, call);
    return FinalizeResponse.create({ header: headers.create(0), changed });
  });
  const cleanup = scopedUnary(member, Migration.cleanup, async (scoped) => {
    scoped.checkRoot();
    if (host.state.cluster.isMigrating) {
      throw failedPrecondition(
        'the migration is not finalized: run "kvorumctl migrate finalize" first',
      );
    }
    const removed = await kept.remove().catch((error: unknown) => {
      throw failedPrecondition(`cannot delete etcd's files: ${toError(error).message}`);
    });
    if (removed.length > 0) host.deps.env.log.info("deleted etcd's files", { paths: removed });
    return CleanupResponse.create({ header: headers.create(0), removed: [...removed] });
  });
  return { methods: [finalize, cleanup] };
}

async function finalizeMigration(
  { state, core, opened, settings, deps }: FeatureHost,
  call: CallState,
): Promise<boolean> {
  const memberID = opened.identity.memberId;
  await core.reads.wait();
  if (!state.cluster.isMigrating) return false;
  const members = state.cluster.members();
  for (const { id, name } of members) {
    if (id === memberID || core.transport.build(id) !== undefined) continue;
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
  await core.proposals.submit("clusterMemberAttrSet", request, { ...MEMBER, call });
  if (state.cluster.isMigrating) {
    throw failedPrecondition("the members have changed in the meantime: try again");
  }
  deps.env.log.info("finalized the migration from etcd");
  return true;
}
