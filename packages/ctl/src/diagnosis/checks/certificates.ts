/**
 * Detects certificates that expire soon. Kvorum members report all of theirs; for etcd, only the server
 * certificate presented to clients is visible.
 */
import type { CertificateValidity } from "@kvorum/proto";
import { type MemberState, responsiveMembers } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";

const DAYS_MIN = 14;
const DAY_MS = 86_400_000;

export const certificates: Check = {
  name: "certificates",
  isQuick: true,
  examine: (state) =>
    responsiveMembers(state).flatMap(([member]) => {
      const candidates = member.about?.certificates ?? presentedCertificate(member, state.now);
      return candidates
        .filter(({ daysLeft }) => daysLeft < DAYS_MIN)
        .map((certificate) => finding(member, certificate));
    }),
};

function presentedCertificate(
  { certificateExpiry }: MemberState,
  now: number,
): readonly CertificateValidity[] {
  if (certificateExpiry === undefined) return [];
  const daysLeft = Math.floor((certificateExpiry - now) / DAY_MS);
  return [{ side: "client", use: "server", daysLeft }];
}

const USES: Readonly<Record<CertificateValidity["use"], string>> = {
  server: "certificate",
  client: "client certificate",
  authority: "CA certificate",
};

function finding({ name }: MemberState, { side, use, daysLeft }: CertificateValidity): Finding {
  const counterpart = side === "client" ? "clients" : "members";
  const isExpired = daysLeft < 0;
  const days = Math.abs(daysLeft) === 1 ? "1 day" : `${Math.abs(daysLeft)} days`;
  const when = isExpired ? `expired ${days} ago` : `expires in ${days}`;
  return {
    where: name,
    severity: isExpired ? "critical" : "warning",
    problem: `the ${USES[use]} for connections with ${counterpart} ${when}`,
    next: ["replace the file; Kvorum and etcd members reload it automatically"],
  };
}
