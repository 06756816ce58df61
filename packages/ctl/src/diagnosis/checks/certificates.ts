/** Checks of certificates, their renewal and the CA. */
import {
  type CertificateValidity,
  expiryWarningMs,
  type PkiDetails,
  type RotationPhase,
} from "@kvorum/proto";
import { type Step, step } from "../../advice/step.ts";
import { RESTORE_CA } from "../../advice/restore-ca.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { pluralize } from "../../printers/format-key.ts";
import {
  formatExpiry,
  formatRelative,
  isOverdue,
  keyHolders,
  shortFingerprint,
  trustedCas,
  unfinishedRotation,
} from "../cluster-pki.ts";
import { type Check, CLUSTER, type Finding } from "../finding.ts";
import { isPresumedRunning } from "../liveness.ts";
import { type ClusterState, type MemberState, responsiveMembers } from "../observations.ts";
import { findOutdatedNames } from "./shared-names.ts";

const DAYS_MIN = 14;
const DAY_MS = 86_400_000;
const ROTATE = kvorumctl("cert rotate-ca");
const FINISH = kvorumctl("cert rotate-ca", [], { finish: true });

/** A member's view of the certificates. */
interface View extends PkiDetails {
  readonly name: string;
}

interface PkiState {
  readonly now: number;
  readonly views: readonly View[];
  /** True if `cert rotate-ca` applies: no responsive member has certificate files that only the operator may replace. */
  readonly isManaged: boolean;
}

export const certificates: Check = { name: "certificates", isQuick: true, examine };

function examine(state: ClusterState): readonly Finding[] {
  const members = responsiveMembers(state).map(([member]) => member);
  const views = members.flatMap(({ name, about }) => (about?.pki ? [{ ...about.pki, name }] : []));
  const isManaged = views.length > 0 && members.every(({ about }) => about?.pki?.isManaged);
  const pki = { now: state.now, views, isManaged };
  return [
    ...members.flatMap((member) => expiringFiles(member, pki)),
    ...expiringCas(pki),
    ...missingSigner(pki, state),
    ...views.flatMap((view) => overdueRenewal(view, pki)),
    ...views.flatMap(keyError),
    ...views.flatMap(failedReload),
    ...findOutdatedNames(state),
    ...differingCas(pki),
    ...rotationInProgress(pki),
    ...removedKeyHolders(pki),
    ...expiringCaller(state),
    ...expiringClients(pki, state),
  ];
}

const USES: Readonly<Record<CertificateValidity["use"], string>> = {
  server: "certificate",
  client: "client certificate",
  authority: "CA certificate",
};

/**
 * Covers the files that the operator replaces. Kvorum members report all of theirs; for etcd, only the server
 * certificate presented to clients is visible.
 */
function expiringFiles(member: MemberState, { now, isManaged }: PkiState): readonly Finding[] {
  return (member.about?.certificates ?? presentedCertificate(member, now))
    .filter(({ renews, use }) => renews !== true && !(isManaged && use === "authority"))
    .filter(({ daysLeft }) => daysLeft < DAYS_MIN)
    .map(({ side, use, daysLeft }) => {
      const counterpart = side === "client" ? "clients" : "members";
      const days = pluralize(Math.abs(daysLeft), "day");
      const when = daysLeft < 0 ? `expired ${days} ago` : `expires in ${days}`;
      return {
        where: member.name,
        severity: daysLeft < 0 ? "critical" : "warning",
        problem: `the ${USES[use]} for connections with ${counterpart} ${when}`,
        next: ["replace the file; Kvorum and etcd members reload it automatically"],
      };
    });
}

function presentedCertificate(
  { certificateExpiry }: MemberState,
  now: number,
): readonly CertificateValidity[] {
  if (certificateExpiry === undefined) return [];
  const daysLeft = Math.floor((certificateExpiry - now) / DAY_MS);
  return [{ side: "client", use: "server", daysLeft }];
}

/** Returns the steps that make the cluster stop trusting the CA `fingerprint`. */
function rotationSteps({ views, isManaged }: PkiState, fingerprint: string): readonly Step[] {
  const rotation = unfinishedRotation(views);
  if (rotation !== undefined && rotation.ca !== fingerprint) return NEXT_STEPS[rotation.phase];
  if (isManaged) return [ROTATE];
  return [
    "by hand: add a new CA to all trusted CA files, reissue all certificates, then remove the old CA (docs/guides/certificates.md)",
  ];
}

function expiringCas(pki: PkiState): readonly Finding[] {
  const { now, views, isManaged } = pki;
  if (!isManaged) return [];
  return trustedCas(views)
    .filter(({ notAfterMs }) => notAfterMs - now < DAYS_MIN * DAY_MS)
    .map(({ fingerprint, notAfterMs }) => ({
      where: CLUSTER,
      severity: notAfterMs > now ? "warning" : "critical",
      problem: `the CA certificate ${shortFingerprint(fingerprint)} ${formatExpiry(notAfterMs, now)}, and with it every certificate that it issued`,
      next: rotationSteps(pki, fingerprint),
    }));
}

function signerSteps({ views, isManaged }: PkiState, members: readonly MemberState[]): Step[] {
  const holders = new Set(keyHolders(views).map(({ id }) => id));
  const down = members.filter(({ status, hasStarted }) => "missing" in status && hasStarted);
  const downSigners = down.filter(({ id }) => holders.has(id.toString(16)));
  const names = downSigners.map(({ name }) => name).join(" or ");
  const start =
    names === ""
      ? "start a member that has the CA key (--ca-key-file)"
      : `start the signer ${names}`;
  if (!isManaged) return [start];
  const remove = down.length === 0 ? "" : "remove the members that are down, then ";
  return [start, RESTORE_CA, step`if the key is lost, ${remove}create a new CA: ${ROTATE}`];
}

function missingSigner(pki: PkiState, state: ClusterState): readonly Finding[] {
  const { now, views } = pki;
  const { members } = state;
  const expiries = views
    .flatMap((view) => view.certificates)
    .flatMap(({ renewAtMs, notAfterMs }) => (renewAtMs === undefined ? [] : [notAfterMs]));
  if (expiries.length === 0 || views.some(({ isSigner }) => isSigner)) return [];
  // A signer that only this host cannot query still renews certificates.
  const holders = new Set(keyHolders(views).map(({ id }) => id));
  const unqueried = members.filter(
    ({ id, status }) => "missing" in status && holders.has(id.toString(16)),
  );
  if (unqueried.some((member) => isPresumedRunning(member, state))) return [];
  const first = formatExpiry(Math.min(...expiries), now);
  const problem = `no running signer was found, so member certificates are not renewed; the first ${first}`;
  return [{ where: CLUSTER, severity: "warning", problem, next: signerSteps(pki, members) }];
}

function overdueRenewal(view: View, { now, views }: PkiState): readonly Finding[] {
  const [first] = view.certificates
    .filter((certificate) => isOverdue(certificate, now))
    .toSorted((a, b) => a.notAfterMs - b.notAfterMs);
  if (first?.renewAtMs === undefined) return [];
  const signers = views.flatMap(({ name, isSigner }) => (isSigner ? [name] : [])).join(" or ");
  const due = formatRelative(first.renewAtMs, now);
  return [
    {
      where: view.name,
      severity: first.notAfterMs > now ? "warning" : "critical",
      problem: `its certificate ${formatExpiry(first.notAfterMs, now)}, and its renewal is overdue (due ${due})`,
      next: [
        signers === ""
          ? "a signer renews it within seconds of starting"
          : `check that the signer ${signers} reaches the peer URL of ${view.name}, and read the logs of both`,
      ],
    },
  ];
}

function keyError({ name, error }: View): readonly Finding[] {
  if (error === undefined) return [];
  const problem = `cannot issue or renew certificates: ${error}`;
  const next = ["correct the file or its permissions; the member retries without a restart"];
  return [{ where: name, severity: "warning", problem, next }];
}

function failedReload({ name, reloadError }: View): readonly Finding[] {
  if (reloadError === undefined) return [];
  const problem = `still uses its previous certificate files: ${reloadError}`;
  const next = ["correct the files before the member restarts; it reloads them by itself"];
  return [{ where: name, severity: "warning", problem, next }];
}

function differingCas({ views, isManaged }: PkiState): readonly Finding[] {
  if (unfinishedRotation(views) !== undefined) return [];
  return (["client", "peer"] as const).flatMap((side): readonly Finding[] => {
    const trusted = ({ cas }: View): string =>
      cas
        .flatMap(({ sides, fingerprint }) => (sides.includes(side) ? [fingerprint] : []))
        .map(shortFingerprint)
        .toSorted()
        .join(" and ");
    const groups = [...Map.groupBy(views, trusted)].filter(([cas]) => cas !== "");
    if (groups.length < 2) return [];
    const parts = groups.map(
      ([cas, group]) => `${group.map(({ name }) => name).join(", ")}: ${cas}`,
    );
    const flag = side === "peer" ? "--peer-trusted-ca-file" : "--trusted-ca-file";
    return [
      {
        where: CLUSTER,
        severity: "warning",
        problem: `members trust different CAs on the ${side} port (${parts.join("; ")})`,
        next: [
          `give all members the same ${flag}; they reload it automatically`,
          ...(isManaged ? [step`or move all of them to a new CA: ${ROTATE}`] : []),
        ],
      },
    ];
  });
}

const NEXT_STEPS: Readonly<Record<RotationPhase, readonly Step[]>> = {
  distributing: [ROTATE],
  overlapping: [step`give each client new files: ${kvorumctl("cert issue", ["USER"])}`, FINISH],
  retiring: [FINISH],
  complete: [],
};

function rotationInProgress({ views }: PkiState): readonly Finding[] {
  const rotation = unfinishedRotation(views);
  if (rotation === undefined) return [];
  const problem = `a CA rotation is unfinished (${rotation.phase}), so the old CA is still trusted`;
  return [{ where: CLUSTER, severity: "warning", problem, next: NEXT_STEPS[rotation.phase] }];
}

function removedKeyHolders(pki: PkiState): readonly Finding[] {
  const removed = keyHolders(pki.views).filter(({ isRemoved }) => isRemoved);
  return [...Map.groupBy(removed, ({ ca }) => ca)].map(([ca, holders]) => {
    const names = holders.map(({ name, id }) => (name === "" ? id : `${name} (${id})`)).join(", ");
    const noun = holders.length === 1 ? "member" : "members";
    return {
      where: CLUSTER,
      severity: "warning",
      problem: `rotate the certificate authority (CA): the removed ${noun} ${names} held the key of CA ${shortFingerprint(ca)}, which can issue a certificate for any user`,
      next: rotationSteps(pki, ca),
    };
  });
}

function expiringCaller({ now, callerCertificate }: ClusterState): readonly Finding[] {
  if (callerCertificate === undefined) return [];
  const { user, notAfterMs, isClusterIssued } = callerCertificate;
  if (notAfterMs - now >= expiryWarningMs(callerCertificate)) return [];
  const isExpired = notAfterMs <= now;
  const issue = kvorumctl("cert issue", [user], { "data-dir": isExpired && "DIR" });
  const command = isExpired ? step`on a signer's host: ${issue}` : issue;
  return [
    {
      where: CLUSTER,
      severity: isExpired ? "critical" : "warning",
      problem: `your client certificate (${user}) ${formatExpiry(notAfterMs, now)}`,
      next: isClusterIssued
        ? [command, "add --update-context to replace the files of your context"]
        : ["replace the files of --cert and --key"],
    },
  ];
}

function expiringClients(
  { now, views, isManaged }: PkiState,
  { callerCertificate: caller }: ClusterState,
): readonly Finding[] {
  const clients = views
    .flatMap((view) => view.expiringClients ?? [])
    .filter(({ name, notAfterMs }) => name !== caller?.user || notAfterMs !== caller.notAfterMs)
    .toSorted((a, b) => a.notAfterMs - b.notAfterMs);
  return [...Map.groupBy(clients, ({ name }) => name)].map(([name, [first]]) => ({
    where: CLUSTER,
    severity: "warning",
    problem: `the client certificate of ${name || "a client without a name"} ${formatExpiry(first!.notAfterMs, now)}`,
    next: [
      isManaged && name !== ""
        ? kvorumctl("cert issue", [name], { "output-dir": "DIR" })
        : "have its CA issue a new certificate",
      "give the application the new files, and make it reconnect",
    ],
  }));
}

/** Detects certificates that kvorumctl accepts, but that etcdctl, Kubernetes and other Go programs reject. */
export const goClients: Check = {
  name: "go-clients",
  examine: (state) =>
    responsiveMembers(state).flatMap(([{ name: where, about, deep }]): Finding[] => {
      if (deep.goRejection === undefined) return [];
      const { kind, reason } = deep.goRejection;
      const isRenewed = about?.certificates.some(({ side, renews }) => side === "client" && renews);
      const steps = {
        uri: isRenewed
          ? "keep a signer running; it replaces the certificate"
          : "reissue the certificate without that URI",
        hosts:
          "reissue the certificate with its hosts as subject alternative names that the CA permits",
        ca: about?.pki?.isManaged
          ? step`replace the CA: ${ROTATE}`
          : "replace the CA (docs/guides/certificates.md)",
      };
      const problem = `Go clients, such as etcdctl and Kubernetes, reject its certificate: ${reason}`;
      return [{ where, severity: "critical", problem, next: [steps[kind]] }];
    }),
};
