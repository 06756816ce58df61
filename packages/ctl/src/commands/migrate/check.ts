/** `migrate check`: reports whether Kvorum can take over a running etcd cluster. */
import { AlarmRequest_AlarmAction, AlarmType, findEtcdMinorProblem } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { CtlError, SilentExit } from "../../ctl-error.ts";
import {
  findVersionProblems,
  listEtcdMembers,
  readMatchedFlags,
} from "../../diagnosis/checks/migration.ts";
import {
  type ClusterState,
  formatRelease,
  isMigrating,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../../diagnosis/observations.ts";
import { ExitCode } from "../../exit-codes.ts";
import { shellQuote } from "../../io/shell-quote.ts";
import { hexId } from "../../printers/table-data.ts";
import { resultReport } from "../shared/result.ts";
import { isAuthEnabled, observeCluster, type ObservedCluster } from "./observe.ts";

const versionOf = ({ status }: MemberState): string => valueOf(status)?.version ?? "";

function findMemberProblems(state: ClusterState): string[] {
  const down = state.members.flatMap(({ name, status, hasStarted, isLearner }) =>
    "missing" in status && (hasStarted || !isLearner)
      ? [`${name} cannot be checked: ${status.missing}; start or remove it`]
      : [],
  );
  const leaderless = responsiveMembers(state).flatMap(([{ name }, { leader }]) =>
    leader === 0n ? [`${name} has no leader: run kvorumctl status`] : [],
  );
  const etcd = listEtcdMembers(state);
  const versions = [...new Set(etcd.map(versionOf))];
  const isUpgrading =
    new Set(versions.map((version) => version.split(".", 2).join())).size > 1 ||
    etcd.some(({ status }) => valueOf(status)?.downgradeInfo?.enabled === true);
  return [
    ...down,
    ...leaderless,
    ...findVersionProblems(state, "shadow"),
    ...(isUpgrading ? ["an upgrade or downgrade of etcd is in progress: complete it"] : []),
  ];
}

async function findAlarms({ session: { client, call } }: ObservedCluster): Promise<string[]> {
  const request = { action: AlarmRequest_AlarmAction.GET };
  const { alarms } = await call((options) => client.maintenance.alarm(request, options));
  return alarms.map(({ memberID, alarm }) => {
    const name = alarm === AlarmType.CORRUPT ? "CORRUPT" : "NOSPACE";
    return `member ${hexId(memberID)} has a ${name} alarm: fix its cause, and run kvorumctl alarm disarm`;
  });
}

async function findV2Api({ state, read }: ObservedCluster): Promise<string[]> {
  const checks = listEtcdMembers(state).map(async (member) =>
    "value" in (await read(member, "/v2/members"))
      ? [
          `${member.name} serves the v2 API, whose keys Kvorum cannot take over: move or delete them, and restart it without --enable-v2`,
        ]
      : [],
  );
  return (await Promise.all(checks)).flat();
}

function describeFlags(etcd: readonly MemberState[]): { flags: string[]; notes: string[] } {
  const [first = new Map<string, string>(), ...others] = etcd.map(readMatchedFlags);
  const names = new Set([first, ...others].flatMap((flags) => [...flags.keys()]));
  const differing = [...names].filter((name) =>
    others.some((flags) => flags.get(name) !== first.get(name)),
  );
  const hidden = etcd.filter(({ deep }) => "missing" in deep.settings).map(({ name }) => name);
  return {
    flags: [...first].map(([name, value]) => shellQuote(`--${name}=${value}`)),
    notes: [
      ...differing.map(
        (name) =>
          `--${name} differs between the etcd members; the command below has the value of ${etcd[0]!.name}`,
      ),
      hidden.length > 0
        ? `the flags of ${hidden.join(", ")} are not visible: give a shadow member the same compaction, limit and token settings`
        : "etcd does not show its ETCD_* variables: give a shadow member the same compaction, limit and token settings",
    ],
  };
}

function shadowCommand(
  etcd: readonly MemberState[],
  hasAuth: boolean,
  flags: readonly string[],
): string[] {
  const [{ clientUrls, peerUrls }] = etcd as [MemberState];
  const [clientScheme, peerScheme] = [clientUrls, peerUrls].map((urls) =>
    urls[0]?.startsWith("https:") ? "https" : "http",
  );
  const [clientUrl, peerUrl] = [`${clientScheme}://HOST:2379`, `${peerScheme}://HOST:2380`];
  const endpoints = etcd.map(({ endpoint, clientUrls: urls }) => urls[0] ?? endpoint);
  const tls = (prefix: string): string =>
    `--${prefix}trusted-ca-file=CA --${prefix}cert-file=CERT --${prefix}key-file=KEY`;
  const lines = [
    `kvorum --name=shadow --data-dir=DIR ${shellQuote(`--shadow=${endpoints.join()}`)}`,
    `--listen-client-urls=${clientUrl} --advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl} --initial-advertise-peer-urls=${peerUrl}`,
    ...(clientScheme === "https" ? [`${tls("")} --client-cert-auth`] : []),
    ...(peerScheme === "https" ? [`${tls("peer-")} --peer-client-cert-auth`] : []),
    ...(hasAuth && clientScheme === "https"
      ? ["--shadow-cert-file=ROOT_CERT --shadow-key-file=ROOT_KEY"]
      : []),
    ...flags,
  ];
  const prefix = hasAuth && clientScheme === "http" ? "ETCD_SHADOW_PASSWORD=ROOT_PASSWORD " : "";
  return lines.map(
    (line, i) => `${i === 0 ? prefix : "  "}${line}${i < lines.length - 1 ? " \\" : ""}`,
  );
}

function switchSteps(etcd: readonly MemberState[]): string[] {
  const isLeader = ({ id, status }: MemberState): number => Number(valueOf(status)?.leader === id);
  const order = etcd.toSorted((a, b) => isLeader(a) - isLeader(b)).map(({ name }) => name);
  return [
    `To switch, save a snapshot, and then convert one member at a time: ${order.join(", ")}.`,
    "  If it is the leader, first run kvorumctl move-leader ID.",
    "  Stop etcd, and run kvorum with the same flags and ETCD_ADOPT_ETCD_DATA=true.",
    "  With --config-file, add adopt-etcd-data: true to the file instead.",
    "  Continue when this succeeds: kvorumctl migrate status",
    "Once you are sure to stay: kvorumctl migrate finalize",
  ];
}

export const migrateCheck: Command = async (context) => {
  const cluster = await observeCluster(context);
  const { state, session } = cluster;
  const etcd = listEtcdMembers(state);
  if (etcd.length === 0) {
    const advice = isMigrating(state)
      ? "run kvorumctl migrate status"
      : "point --endpoints at the etcd cluster";
    throw new CtlError(ExitCode.error, `no member that responds runs etcd: ${advice}`);
  }
  const isSupported = etcd.every((member) => findEtcdMinorProblem(versionOf(member)) === undefined);
  const hasAuth = isSupported && (await isAuthEnabled(session));
  const problems = [
    ...findMemberProblems(state),
    ...(await findAlarms(cluster)),
    ...(await findV2Api(cluster)),
  ];
  const { flags, notes } = describeFlags(etcd);
  for (const { name } of state.members.filter(({ isLearner }) => isLearner)) {
    notes.push(
      `${name} is a learner, and etcd allows one by default: a shadow member may have to wait for its slot`,
    );
  }
  const canShadow = problems.length === 0;
  if (canShadow) problems.push(...findVersionProblems(state, "voter"));
  const isReady = problems.length === 0;
  const hasShadow = state.members.some(({ isLearner, hasStarted }) => isLearner && !hasStarted);
  if (hasShadow) {
    notes.push("before you switch, remove a shadow member: kvorumctl migrate remove-shadow");
  }
  const trial =
    hasShadow || isMigrating(state)
      ? []
      : [
          "To try Kvorum, start a shadow member on another host. Replace the words in capitals:",
          ...shadowCommand(etcd, hasAuth, flags).map((line) => `  ${line}`),
        ];
  const next = canShadow ? [...trial, ...(isReady ? switchSteps(etcd) : [])] : [];
  const verdict = isReady
    ? "Kvorum can take over this cluster."
    : "Until that is fixed, Kvorum can only follow this cluster.";
  const members = responsiveMembers(state).map(
    ([member]) => `${member.name} (${formatRelease(member)})`,
  );
  const lines = [
    `Members: ${members.join(", ")}`,
    ...(isSupported ? [`Auth: ${hasAuth ? "enabled" : "disabled"}`] : []),
    ...problems.map((problem) => `Problem: ${problem}`),
    ...(canShadow ? [...notes.map((note) => `Note: ${note}`), "", verdict, ...next] : []),
  ];
  await context.print(
    resultReport(lines, {
      ready: isReady,
      members,
      auth: hasAuth,
      flags,
      problems,
      notes,
      next,
    }),
  );
  if (!isReady) throw new SilentExit(ExitCode.attention);
  return undefined;
};
