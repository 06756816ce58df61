/** Tells how a member from `member add` gets its certificate, which the printed settings do not provide. */
import { canonicalHost, sharesUrl } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { valueOf } from "../../diagnosis/observations.ts";
import type { Io } from "../../io/io.ts";
import type { Session } from "../../session/session.ts";
import { countRunning } from "./fault-tolerance.ts";
import type { Addition } from "./find-added.ts";
import { readDetails, readLocalMembers } from "./read-details.ts";

/** Prints nothing unless the cluster issues its members' certificates, and the new member has yet to start. */
export async function adviseCertificate(session: Session, io: Io, wanted: Addition): Promise<void> {
  if (![...wanted.peerURLs, ...session.endpoints].some((url) => url.startsWith("https:"))) return;
  const { pki, tls } = valueOf(await readDetails(session)) ?? {};
  if (tls?.mode === "allowed") {
    const problem = `${sanitize(wanted.name)} cannot be invited while the cluster accepts both TLS and plaintext`;
    return io.err(
      `Warning: ${problem}; first finish securing it: ${kvorumctl("cluster tls status")}\n`,
    );
  }
  if (pki === undefined || (!pki.isManaged && pki.keyHolders.length === 0)) return;
  const members = (await readLocalMembers(session))?.members ?? [];
  const others = members.filter(({ peerURLs }) => !sharesUrl(peerURLs, wanted.peerURLs));
  if (members.some((member) => member.name !== "" && !others.includes(member))) return;
  const { running, quorum } = countRunning([...others, { name: "", isLearner: false }]);
  const lines = [
    `Warning: this cluster issues its members' certificates, and ${wanted.name} cannot start with the ETCD_ settings alone.`,
    ...(wanted.isLearner ? adviseLearner(wanted) : adviseVoter(wanted, running < quorum)),
    ...(wanted.peerURLs.some((url) => url.startsWith("http:"))
      ? ["Its peer URLs must use https://."]
      : []),
  ];
  for (const line of lines) io.err(`${sanitize(line)}\n`);
}

function adviseLearner({ name, peerURLs, isReadReplica }: Addition): string[] {
  const urls = peerURLs.map((url) => url.replace(/^http:/, "https:"));
  return [
    `Unless it has a certificate, start it with an invitation instead${isReadReplica ? "" : ", which also promotes it"}:`,
    `  ${kvorumctl("member invite", [], { name, "read-replica": isReadReplica })}`,
    `Run the printed command on its host, with --initial-advertise-peer-urls ${shellQuote(urls.join(","))}`,
  ];
}

/** An invitation admits no voter. Without a quorum, only a signer's files can still issue a certificate. */
function adviseVoter({ name, peerURLs }: Addition, losesQuorum: boolean): string[] {
  const hosts = peerURLs
    .filter((url) => URL.canParse(url))
    .map((url) => canonicalHost(new URL(url).hostname));
  const flags = { hosts: [...new Set(hosts)].join(","), "data-dir": losesQuorum && "DATA_DIR" };
  return [
    "An invitation, used instead of member add, provides the certificate and keeps the quorum:",
    `  ${kvorumctl("member invite", [], { name })}`,
    losesQuorum
      ? "Once it is added as a voter, issue its certificate on a signer's host, from that signer's DATA_DIR:"
      : "Once it is added as a voter, issue its certificate yourself:",
    `  ${kvorumctl("cert issue-member", [name], flags)}`,
    "Then start it with the flags that this command prints, the ETCD_ settings, and https:// listen and client URLs.",
  ];
}
