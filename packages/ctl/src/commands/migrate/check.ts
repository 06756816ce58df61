/** `migrate check`: reports whether Kvorum can take over a running etcd cluster. */
import { getConvertibleMinor, getEtcdMinor, SECURITY_DEFAULTS } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { commandError, SilentExit } from "../../ctl-error.ts";
import {
  findVersionProblems,
  listEtcdMembers,
  readMatchedFlags,
} from "../../diagnosis/checks/migration.ts";
import {
  CHECKS,
  diagnose,
  type Diagnosis,
  isUnsafe,
  listUnsafe,
  QUICK_CHECKS,
} from "../../diagnosis/diagnose.ts";
import type { Finding } from "../../diagnosis/finding.ts";
import {
  diagnosisJson,
  findingLines,
  gapLines,
  sanitize,
} from "../../diagnosis/format-findings.ts";
import { isConnected } from "../../diagnosis/liveness.ts";
import {
  type ClusterState,
  formatRelease,
  isMigrating,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../../diagnosis/observations.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Style } from "../../io/style.ts";
import { resultReport } from "../shared/result.ts";
import { chooseRoute, routeSteps } from "./route.ts";
import { isAuthEnabled, isUnpromoted, observeCluster, type ObservedCluster } from "./observe.ts";
import { findStricterSettings } from "./stricter-settings.ts";

const versionOf = ({ status }: MemberState): string => valueOf(status)?.version ?? "";

/** A shadow member that is not in `--endpoints` looks like this. */
const isUnnamedLearner = ({ isLearner, hasStarted }: MemberState): boolean =>
  isLearner && !hasStarted;

/** The checks that a takeover depends on, and that etcd does not always let a client run. */
const REPORTED_GAPS: ReadonlySet<string> = new Set([
  "agreement",
  "hashes",
  "links",
  "migration",
  "security",
]);

/** With `doctor`'s observations, the checks of `status` also yield all of `doctor`'s critical findings. */
function diagnoseCluster(state: ClusterState): Diagnosis {
  const shadows = state.members
    .filter((member) => isUnnamedLearner(member) && isConnected(member, state))
    .map(({ name }) => name);
  const findings = diagnose(state, QUICK_CHECKS).findings.filter(
    ({ check, where, severity }) =>
      check !== "down" || severity === "critical" || !shadows.includes(where),
  );
  return {
    findings,
    gaps: diagnose(state, CHECKS).gaps.filter(({ check }) => REPORTED_GAPS.has(check)),
  };
}

function findMemberProblems(state: ClusterState, { findings, gaps }: Diagnosis): string[] {
  // The release of every member must be known, so the word of its peers is not enough.
  const hidden = state.members.flatMap((member) => {
    const { name, status } = member;
    const isCovered = isUnnamedLearner(member) || findings.some(({ where }) => where === name);
    return "missing" in status && !isCovered
      ? [`${name} cannot be checked: ${status.missing}; add its own address to --endpoints`]
      : [];
  });
  const etcd = listEtcdMembers(state);
  const versions = [...new Set(etcd.map(versionOf))];
  const isUpgrading =
    new Set(versions.map((version) => version.split(".", 2).join())).size > 1 ||
    etcd.some(({ status }) => valueOf(status)?.downgradeInfo?.enabled === true);
  return [
    ...hidden,
    // The roll waits after each conversion until every member votes.
    ...state.members
      .filter(isUnpromoted)
      .map(({ name }) => `${name} is still a learner: promote or remove it before you switch`),
    ...listUnsafe({ findings: [], gaps }),
    ...(isUpgrading ? ["an upgrade or downgrade of etcd is in progress: complete it"] : []),
  ];
}

/** etcd 3.4 and 3.5 keep their v2 keys when they stop serving them. Later releases refuse to start with any. */
function mayHideV2Keys(member: MemberState): boolean {
  const stage = valueOf(member.deep.settings)?.get("v2-deprecation");
  return (getConvertibleMinor(versionOf(member)) ?? 0) <= 5
    ? stage !== "write-only"
    : stage === "write-only-skip-check";
}

function withV2Gaps({ findings, gaps }: Diagnosis, etcd: readonly MemberState[]): Diagnosis {
  const gap = { check: "v2-keys", reason: "only the dry run finds stored v2 keys" };
  const hidden = etcd.filter(mayHideV2Keys).map(({ name }) => ({ ...gap, where: name }));
  return { findings, gaps: [...gaps, ...hidden] };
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

/** Names the members in front of each warning. */
function describeStricterSettings(etcd: readonly MemberState[]): string[] {
  const members = new Map<string, string[]>();
  for (const { name, deep } of etcd) {
    for (const warning of findStricterSettings(valueOf(deep.settings) ?? new Map())) {
      members.getOrInsert(warning, []).push(name);
    }
  }
  return [...members].map(([warning, names]) => sanitize(`${names.join(", ")}: ${warning}`));
}

/** A shadow member serves etcd's data, so it must not admit more than etcd does. */
function securityFlags({ deep }: MemberState): string[] {
  const flags = valueOf(deep.settings);
  return Object.keys(SECURITY_DEFAULTS).flatMap((name) => {
    const value = flags?.get(name) ?? flags?.get(`experimental-${name}`);
    const isPrintedElsewhere = /(?:client-cert-auth|trusted-ca-file|auth-token)$/.test(name);
    return value === undefined || isPrintedElsewhere ? [] : shellQuote(`--${name}=${value}`);
  });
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
    ...securityFlags(etcd[0]!),
    ...flags,
  ];
  const prefix = hasAuth && clientScheme === "http" ? "ETCD_SHADOW_PASSWORD=ROOT_PASSWORD " : "";
  return lines.map(
    (line, i) => `${i === 0 ? prefix : "  "}${line}${i < lines.length - 1 ? " \\" : ""}`,
  );
}

function trialSteps(state: ClusterState, hasAuth: boolean, flags: readonly string[]): string[] {
  if (state.members.some(isUnnamedLearner) || isMigrating(state)) return [];
  return [
    "To try Kvorum first, start a shadow member on another host. Replace the words in capitals:",
    ...shadowCommand(listEtcdMembers(state), hasAuth, flags).map((line) => `  ${line}`),
  ];
}

function describeMembership(state: ClusterState, canShadow: boolean): string[] {
  const learners = state.members.filter(({ isLearner }) => isLearner);
  return [
    ...(canShadow ? learners : []).map(
      ({ name }) =>
        `${name} is a learner, and etcd allows one by default: a shadow member may have to wait for its slot`,
    ),
    ...(learners.some(isUnnamedLearner)
      ? [`before you switch, remove a shadow member: ${kvorumctl("migrate remove-shadow")}`]
      : []),
  ];
}

function verdictLines(etcd: readonly MemberState[]): string[] {
  return etcd.some(mayHideV2Keys)
    ? [
        "Kvorum can take over this cluster, unless it still stores v2 keys.",
        "This etcd does not show them to clients. The dry run below finds them.",
      ]
    : ["Kvorum can take over this cluster."];
}

const formatFinding = ({ where, problem }: Finding): string => sanitize(`${where}: ${problem}`);

function asProblem<F extends Finding>(finding: F): F {
  return { ...finding, where: "Problem", problem: `${finding.where}: ${finding.problem}` };
}

export const migrateCheck: Command = async (context) => {
  const cluster = await observeCluster(context, { isDeep: true });
  const { state, session } = cluster;
  const etcd = listEtcdMembers(state);
  if (etcd.length === 0) {
    const advice = isMigrating(state)
      ? `run ${kvorumctl("migrate status")}`
      : "point --endpoints at the etcd cluster";
    throw commandError(`no member that responds runs etcd: ${advice}`);
  }
  const diagnosis = diagnoseCluster(state);
  const unsafe = diagnosis.findings.filter(isUnsafe);
  // etcd 3.4 lacks the request. It also needs a quorum, and its timeout would hide the findings.
  const canAsk = etcd.every((member) => getEtcdMinor(versionOf(member)) !== undefined);
  const hasAuth =
    canAsk && unsafe.length === 0 ? await isAuthEnabled(session) : valueOf(state.isAuthEnabled);
  // An alarm is a finding of its own, and must end before any route.
  const route = chooseRoute(state, { hasAuth: hasAuth !== false, hasAlarm: false });
  const problems = [
    ...findMemberProblems(state, diagnosis),
    ...route.problems,
    ...(await findV2Api(cluster)),
  ];
  const canShadow = findVersionProblems(state, "shadow").length === 0;
  const { flags, notes: flagNotes } = describeFlags(etcd);
  const notes = [
    ...(canShadow ? flagNotes : []),
    ...describeMembership(state, canShadow),
    ...diagnosis.findings.filter((finding) => !isUnsafe(finding)).map(formatFinding),
  ];
  const warnings = describeStricterSettings(etcd);
  const isReady = problems.length + unsafe.length === 0;
  const trial = canShadow ? trialSteps(state, hasAuth === true, flags) : [];
  const next = isReady ? [...routeSteps(route), ...trial] : [];
  const members = responsiveMembers(state).map(
    ([member]) => `${member.name} (${formatRelease(member)})`,
  );
  const lines = (style: Style): string[] => [
    `Members: ${members.join(", ")}`,
    ...(hasAuth === undefined ? [] : [`Auth: ${hasAuth ? "enabled" : "disabled"}`]),
    ...unsafe.flatMap((finding) => findingLines(asProblem(finding), style)),
    ...problems.map((problem) => `Problem: ${problem}`),
    ...warnings.map((warning) => `Warning: ${warning}`),
    ...gapLines(diagnosis, style),
    ...(isReady
      ? [...notes.map((note) => `Note: ${note}`), "", ...verdictLines(etcd), ...next]
      : []),
  ];
  const { findings, notChecked } = diagnosisJson(withV2Gaps(diagnosis, etcd));
  const fields = {
    ready: isReady,
    route: route.kind,
    members,
    auth: hasAuth === true,
    flags,
    problems: [...unsafe.map(formatFinding), ...problems],
    notes: [...warnings, ...notes],
    next,
  };
  await context.print({
    ...resultReport([], fields),
    lines,
    json: () => ({ ...fields, downtimeSeconds: route.downtimeSeconds, findings, notChecked }),
  });
  if (!isReady) throw new SilentExit(ExitCode.attention);
};
