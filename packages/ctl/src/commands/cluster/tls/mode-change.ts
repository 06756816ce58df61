/** The part that `cluster tls allow`, `require` and `off` share: they check every member before they change any. */
import { isDeepStrictEqual } from "node:util";
import { parseEndpoint } from "@kvorum/client";
import type { TlsMode } from "@kvorum/proto";
import type { HostReport, OwnCertificateFiles } from "@kvorum/server/offline";
import type { CommandContext } from "../../../command.ts";
import { tlsOptions } from "../../../connection/client-options.ts";
import { badArguments, commandError, type CtlError } from "../../../ctl-error.ts";
import { listNames } from "../../../diagnosis/added-names.ts";
import { diagnose, listUnsafe, QUICK_CHECKS } from "../../../diagnosis/diagnose.ts";
import type { ClusterState, MemberState } from "../../../diagnosis/observations.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { Listing } from "../../../report.ts";
import type { Session } from "../../../session/session.ts";
import { checkOutputFormat, resultReport } from "../../shared/result.ts";
import { observeListed } from "../roll/cluster-observer.ts";
import { MemberHost } from "./member-host.ts";
import { findUnsupported, getMode, rollCommand } from "./route.ts";

export interface InspectedHost extends HostReport {
  readonly host: MemberHost;
  /** The operator's files that the member is to use. */
  readonly files: OwnCertificateFiles | undefined;
}

export const refusal = (reason: string): CtlError =>
  commandError(`nothing was changed, because ${reason}`);

/** Returns the session's endpoints that use TLS. */
export async function listSecureEndpoints({ endpoints, flags }: Session): Promise<string[]> {
  const hasTls = (await tlsOptions(flags)) !== undefined;
  return endpoints.filter((endpoint) => parseEndpoint(endpoint, hasTls).isSecure);
}

export async function beginChange(command: CommandContext): Promise<ClusterState> {
  if (command.args.length > 0 && (command.dashIndex !== 0 || command.args[0] === "")) {
    throw badArguments(
      "give the command that reaches a host after --, as in: -- ssh {host} sudo kvorumctl",
    );
  }
  await checkOutputFormat(command);
  const session = await command.session();
  await session.checkWritable();
  const state = await observeListed(session);
  const [reason] = state.members.flatMap((member) => findUnsupported(member) ?? []);
  if (reason !== undefined) throw refusal(reason);
  return state;
}

/** A link that has not followed its peer URL would break when the old scheme closes. */
export function requireHealthy(state: ClusterState): void {
  const stale = state.members.flatMap(({ name, about }) =>
    (about?.peers ?? []).flatMap(({ unlistedURL, listedURLError = "it has yet to switch" }) =>
      unlistedURL === undefined ? [] : `${name} still dials ${unlistedURL} (${listedURLError})`,
    ),
  );
  const reasons = [...stale, ...listUnsafe(diagnose(state, QUICK_CHECKS))];
  if (reasons.length > 0) throw refusal(`the cluster is not healthy: ${reasons.join("; ")}`);
}

/** Visits one host at a time, because ssh may prompt. */
export async function inspectHosts(
  { args, io }: CommandContext,
  { members }: ClusterState,
  getFiles?: (member: MemberState) => OwnCertificateFiles | undefined,
): Promise<InspectedHost[]> {
  const memberIds = members.map(({ id }) => hexId(id));
  const hosts: InspectedHost[] = [];
  for (const member of members) {
    const host = new MemberHost(member, args, io);
    const files = getFiles?.(member);
    const report = await host.run("inspect", { id: hexId(member.id), memberIds, files });
    hosts.push({ ...report, host, files: files ?? report.record?.files });
  }
  return hosts;
}

/** `done` describes the changes that the caller has made. */
export async function recordMode(
  hosts: readonly InspectedHost[],
  mode: TlsMode,
  done: readonly string[] = [],
): Promise<Listing> {
  const outdated = hosts.filter(
    ({ record, files }) =>
      (record?.mode ?? "off") !== mode || !isDeepStrictEqual(record?.files, files),
  );
  for (const { host, files } of outdated) await host.run("record", { mode, files });
  const members = hosts.map(({ host }) => host.member);
  const pending = hosts
    .filter(
      ({ host, record, files }) =>
        getMode(host.member) !== mode || !isDeepStrictEqual(record?.files, files),
    )
    .map(({ host }) => host.member);
  const lines =
    pending.length === 0
      ? [`TLS is ${mode} on ${listNames(members)}.`]
      : [
          `TLS will be ${mode} on ${listNames(pending)} after a restart:`,
          `  ${rollCommand(members)}`,
        ];
  return resultReport([...done, ...lines], {
    changed: outdated.length + done.length > 0,
    mode,
    needRestart: pending.map(({ name }) => name),
  });
}
