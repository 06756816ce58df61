/** Detects security settings that differ between members. A client can choose its member, so the weakest one counts. */
import { SECURITY_DEFAULTS, type SecuritySetting } from "@kvorum/proto";
import { unfinishedRotation } from "../cluster-pki.ts";
import { type Check, CLUSTER, type Finding, type Gap } from "../finding.ts";
import {
  type ClusterState,
  type MemberState,
  responsiveMembers,
  valueOf,
} from "../observations.ts";
import { listPlaintextUrls } from "./tls-mode.ts";

const NAMES = Object.keys(SECURITY_DEFAULTS) as SecuritySetting[];

export const securitySettings: Check = {
  name: "security",
  isQuick: true,
  examine: (state) => [...NAMES.flatMap((name) => compare(state, name)), ...findGaps(state)],
};

export function isSecurityDifference(state: ClusterState, name: string): boolean {
  return name in SECURITY_DEFAULTS && compare(state, name as SecuritySetting).length > 0;
}

interface Reading {
  readonly member: MemberState;
  readonly value: string;
}

const usesTls = (urls: readonly string[]): boolean =>
  urls.some((url) => /^(?:https|unixs):/.test(url));

/** Reduces a value to what etcd's command line and Kvorum's report have in common. */
function simplify(name: SecuritySetting, value: string): string {
  const fallback = SECURITY_DEFAULTS[name];
  if (value === "" || value === fallback) return fallback;
  if (fallback === "false") return String(/^(?:1|t|true)\b/i.test(value));
  return fallback === "none" ? "set" : value.split(",")[0]!;
}

const sideOf = (name: SecuritySetting): string => (name.startsWith("peer-") ? "peer-" : "");

function readFlag({ deep }: MemberState, name: SecuritySetting): string | undefined {
  const flags = valueOf(deep.settings);
  if (!name.endsWith("client-cert-auth")) {
    return flags?.get(name) ?? flags?.get(`experimental-${name}`);
  }
  // A CA file makes the certificate mandatory whatever the flag says, and may come from a variable.
  if (flags?.get(`${sideOf(name)}trusted-ca-file`)) return "true";
  return simplify(name, flags?.get(name) ?? "") === "true" ? "true" : undefined;
}

/**
 * A flag that is not on etcd's command line may come from a variable. It counts as unset only if another etcd member
 * has it there, and this one has its related settings there too.
 */
function readEtcd(state: ClusterState, name: SecuritySetting): Reading[] {
  const isToken = name.startsWith("auth-token");
  const etcd = responsiveMembers(state).flatMap(([member]) => (member.about ? [] : member));
  if (etcd.every((member) => readFlag(member, name) === undefined)) return [];
  return etcd.flatMap((member) => {
    if (!isToken && !usesTls(sideOf(name) === "" ? member.clientUrls : member.peerUrls)) {
      return name.endsWith("client-cert-auth") ? { member, value: "false" } : [];
    }
    const related = isToken ? "listen-client-urls" : `${sideOf(name)}cert-file`;
    const value =
      readFlag(member, name) ?? (valueOf(member.deep.settings)?.has(related) ? "" : undefined);
    return value === undefined ? [] : { member, value };
  });
}

/** Returns the differences in which all members have the setting, but its files or lists have different contents. */
export function listContentDifferences(state: ClusterState): Finding[] {
  return NAMES.filter(
    (name) => SECURITY_DEFAULTS[name] === "none" && compare(state, name, false).length === 0,
  ).flatMap((name) => compare(state, name));
}

const sortList = (list: string): string => [...new Set(list.split(","))].sort().join();

function compare(state: ClusterState, name: SecuritySetting, withContents = true): Finding[] {
  const reports = state.members.map((member) => ({
    member,
    about: member.about ?? member.relayed?.about,
  }));
  // The check `certificates` reports a rotation, in which the members change their CAs one by one.
  const isRotating =
    unfinishedRotation(reports.flatMap(({ about }) => about?.pki ?? [])) !== undefined;
  if (isRotating && name.endsWith("trusted-ca-file")) return [];
  const exact = reports.flatMap(({ member, about }) => {
    const value = about?.security?.[name];
    // The flag has no effect without TLS, and the check `tls-mode` has the remedy.
    const isMoot =
      name === "client-cert-auth" &&
      !usesTls(member.clientUrls) &&
      listPlaintextUrls(member, state.members).length > 0;
    return value === undefined || isMoot ? [] : { member, value };
  });
  const etcd = readEtcd(state, name);
  const isList = /-allowed-|^cipher-suites$/.test(name);
  const groups = [
    Map.groupBy(withContents ? exact : [], ({ value }) => value),
    Map.groupBy([...exact, ...etcd], ({ value }) => simplify(name, value)),
    Map.groupBy(withContents && isList ? etcd : [], ({ value }) => sortList(value)),
  ].find(({ size }) => size > 1);
  if (groups === undefined) return [];
  const parts = [...groups].map(
    ([value, readings]) => `${value} (${readings.map(({ member }) => member.name).join(", ")})`,
  );
  const problem = `--${name} differs between members${describeRisk(name)}: ${parts.join(", ")}`;
  // The majority is no guide, because it may be the members that have lost the setting.
  const lacking = groups.get("none")?.map(({ member }) => member.name);
  const step =
    lacking !== undefined
      ? `set --${name} on ${lacking.join(", ")} too, and restart one member at a time`
      : name.endsWith("-file")
        ? "copy the current file to every member; they reload it without a restart"
        : "give all members the same value, and restart them one by one";
  return [{ where: CLUSTER, severity: "warning", problem, next: [step] }];
}

function describeRisk(name: SecuritySetting): string {
  if (name === "audit-log") return ", so some requests are not recorded";
  return name.endsWith("crl-file") ? ", so some may accept revoked certificates" : "";
}

/** Without TLS, there is too little to compare for the lack of a report to matter. */
function findGaps(state: ClusterState): Gap[] {
  const { members } = state;
  const isSecure = members.some(({ clientUrls, peerUrls }) =>
    usesTls([...clientUrls, ...peerUrls]),
  );
  if (members.length === 1 || !isSecure) return [];
  return responsiveMembers(state).flatMap(([{ name: where, about, deep }]) => {
    if (about?.security !== undefined) return [];
    if (about !== undefined) return { where, reason: "only its metrics could be read" };
    const { settings } = deep;
    return {
      where,
      reason: "missing" in settings ? settings.missing : "etcd shows only its command line",
    };
  });
}
