/**
 * Detects certificates that expire soon. Kvorum members report all of theirs; for etcd, only the server
 * certificate presented to clients is visible.
 */
import type { CertificateLeft } from "@kvorum/proto";
import type { MemberFacts } from "../observations.ts";
import { answering } from "../observations.ts";
import type { Check, Finding } from "../finding.ts";

const DAYS_MIN = 14;
const DAY_MS = 86_400_000;

export const certificates: Check = {
  name: "certificates",
  isQuick: true,
  examine: (facts) =>
    answering(facts).flatMap(([member]) => {
      const left = member.about?.certificates ?? shown(member, facts.now);
      return left.filter(({ daysLeft }) => daysLeft < DAYS_MIN).map((one) => finding(member, one));
    }),
};

function shown({ certificateEnd }: MemberFacts, now: number): readonly CertificateLeft[] {
  if (certificateEnd === undefined) return [];
  const daysLeft = Math.floor((certificateEnd - now) / DAY_MS);
  return [{ side: "client", use: "server", daysLeft }];
}

const USES: Readonly<Record<CertificateLeft["use"], string>> = {
  server: "certificate",
  client: "client certificate",
  authority: "authority's certificate",
};

function finding({ name }: MemberFacts, { side, use, daysLeft }: CertificateLeft): Finding {
  const whom = side === "client" ? "clients" : "members";
  const isOver = daysLeft < 0;
  const days = daysLeft === 1 ? "1 day" : `${daysLeft} days`;
  const when = isOver ? `expired ${-daysLeft} days ago` : `expires in ${days}`;
  return {
    where: name,
    severity: isOver ? "critical" : "warning",
    problem: `the ${USES[use]} for connections with ${whom} ${when}`,
    next: ["replace the file; Kvorum and etcd members reload it automatically"],
  };
}
