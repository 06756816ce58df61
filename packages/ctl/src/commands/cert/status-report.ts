/** Renders the output of `cert status`. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import { isoTime } from "../../diagnosis/backup-summary.ts";
import { formatExpiry, formatRelative, shortFingerprint } from "../../diagnosis/cluster-pki.ts";
import { diagnosisJson, diagnosisLines, sanitize } from "../../diagnosis/format-findings.ts";
import type { Style } from "../../io/style.ts";
import { alignLines } from "../../printers/columns.ts";
import { hexId } from "../../printers/table-data.ts";
import type { Listing } from "../../report.ts";
import type { CertificateRow, StatusSummary } from "./status-summary.ts";

const HEADER = ["member", "signer", "port", "expires", "renewal", "ca"];

function certificateCells(row: CertificateRow, now: number): readonly string[] {
  const { side, notAfterMs, renewAtMs, ca = "", state } = row;
  const renewal = (): string => {
    if (renewAtMs === undefined) return "manual";
    if (state !== "valid") return "overdue";
    return renewAtMs > now ? formatRelative(renewAtMs, now) : "due";
  };
  return [side, formatRelative(notAfterMs, now), renewal(), shortFingerprint(ca) || "-"];
}

function memberRows({ members, now }: StatusSummary): readonly (readonly string[])[] {
  return members.flatMap(({ name, isChecked, isSigner, certificates }) => {
    const head = [name, isSigner === undefined ? "-" : isSigner ? "yes" : "no"];
    if (certificates.length === 0) {
      return [[...head, "-", isChecked ? "no TLS" : "unknown", "-", "-"]];
    }
    return certificates.map((row) => [...head, ...certificateCells(row, now)]);
  });
}

function caLines({ cas, keyHolders, rotation, now }: StatusSummary): readonly string[] {
  return cas.map(({ fingerprint, commonName, notAfterMs }) => {
    const holders = keyHolders
      .filter(({ ca }) => ca === fingerprint)
      .map(({ name, id, isRemoved }) => `${name || id}${isRemoved ? " (removed)" : ""}`);
    const isRotating = rotation !== undefined && rotation.phase !== "complete";
    const role = isRotating ? `${rotation.ca === fingerprint ? "New" : "Old"} CA` : "CA";
    const key = holders.length === 0 ? "" : `; key given to ${holders.join(", ")}`;
    return `${role} ${shortFingerprint(fingerprint)} (${commonName}) ${formatExpiry(notAfterMs, now)}${key}`;
  });
}

function rotationLines({ rotation, staleClients, now }: StatusSummary): readonly string[] {
  if (rotation === undefined || rotation.phase === "complete") return [];
  const clients = staleClients.map(({ name, address, isConnected, lastSeenMs, members }) => {
    const seen = isConnected ? "connected" : `last seen ${formatRelative(lastSeenMs, now)}`;
    return `  ${name} at ${address}, ${seen} (${members.join(", ")})`;
  });
  const list = clients.length === 0 ? " none seen" : "";
  return [
    `CA rotation: ${rotation.phase}. Clients with a certificate of the old CA:${list}`,
    ...clients,
  ];
}

function statusLines(summary: StatusSummary, style: Style): readonly string[] {
  const { caller, diagnosis, now } = summary;
  const [header = "", ...rows] = alignLines([
    HEADER.map((title) => title.toUpperCase()),
    ...memberRows(summary),
  ]);
  const details = [
    ...caLines(summary),
    ...(caller
      ? [`Your certificate (${caller.user}) ${formatExpiry(caller.notAfterMs, now)}`]
      : []),
    ...rotationLines(summary),
  ].map(sanitize);
  // Without findings, the first line is a verdict on the cluster, which is left to `status`.
  const problems = diagnosisLines(diagnosis, style).slice(diagnosis.findings.length === 0 ? 1 : 0);
  const isUnchecked = summary.members.every(({ isChecked }) => !isChecked);
  const next = isUnchecked ? [`For the remedy, run: ${kvorumctl("doctor")}`] : [];
  const sections = [details, problems, next].filter((lines) => lines.length > 0);
  return [style.dim(header), ...rows, ...sections.flatMap((lines) => ["", ...lines])];
}

function statusJson(summary: StatusSummary): unknown {
  const { members, cas, keyHolders, caller, rotation, staleClients, diagnosis } = summary;
  return {
    members: members.map(({ id, name, isChecked, isSigner = null, certificates }) => ({
      name,
      id: hexId(id),
      checked: isChecked,
      signer: isSigner,
      certificates: certificates.map(({ side, state, daysLeft, notAfterMs, renewAtMs, ca }) => ({
        side,
        state,
        daysLeft,
        expires: isoTime(notAfterMs),
        renews: isoTime(renewAtMs),
        ca: ca || null,
      })),
    })),
    cas: cas.map(({ fingerprint, commonName, notAfterMs, sides }) => ({
      fingerprint,
      commonName,
      expires: isoTime(notAfterMs),
      sides,
    })),
    keyHolders: keyHolders.map(({ name, id, ca, isRemoved }) => ({
      name,
      id,
      ca,
      removed: isRemoved,
    })),
    caller: caller ? { user: caller.user, expires: isoTime(caller.notAfterMs) } : null,
    rotation: rotation ? { phase: rotation.phase, ca: rotation.ca } : null,
    staleClients: staleClients.map(({ isConnected, lastSeenMs, ...client }) => ({
      ...client,
      connected: isConnected,
      lastSeen: isoTime(lastSeenMs),
    })),
    ...diagnosisJson(diagnosis),
    healthy: diagnosis.findings.length === 0 && !summary.needsAttention,
  };
}

export function statusReport(summary: StatusSummary): Listing {
  return {
    kind: "listing",
    lines: (style) => statusLines(summary, style),
    table: () => ({ header: HEADER, rows: memberRows(summary) }),
    json: () => statusJson(summary),
  };
}
