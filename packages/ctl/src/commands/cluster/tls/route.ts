/** Tells where each member is on the route from plaintext to mTLS, and which commands take it further. */
import type { TlsMode } from "@kvorum/proto";
import { kvorumctl, type SuggestedCommand } from "../../../advice/suggested-command.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import { hexId } from "../../../printers/table-data.ts";

/** `configured` means that the member's own settings turn on TLS. */
export function getMode({ about }: MemberState): TlsMode | "configured" | "unknown" {
  if (about?.tls === undefined) return "unknown";
  return about.tls.mode === "off" && about.tls.hasOwnTls ? "configured" : about.tls.mode;
}

/** Returns the reason why the member's mode cannot be changed. */
export function findUnsupported(member: MemberState): string | undefined {
  const { name, status, about } = member;
  const byHand =
    "change the members' TLS flags instead (docs/guides/secure.md#change-the-flags-yourself)";
  if ("missing" in status)
    return `${name} cannot be checked (${status.missing}): start or remove it`;
  if (about?.tls === undefined) return `${name} does not report a TLS mode: it must run Kvorum`;
  if (about.migration !== undefined) return "the migration from etcd is unfinished: finalize it";
  if (about.autoJoin === true) {
    return `${name} uses --auto-join, so its settings must outlive its data directory: ${byHand}`;
  }
  const isConfigured = about.tls.mode === "off" && (about.tls.hasOwnTls || about.pki !== undefined);
  return isConfigured ? `${name} already has TLS settings of its own: ${byHand}` : undefined;
}

export function rollCommand(members: readonly MemberState[]): SuggestedCommand {
  const service = /^\w[\w.@-]*$/.exec(members[0]?.about?.service ?? "")?.[0] ?? "kvorum";
  const hasDowntime = members.filter(({ isLearner }) => !isLearner).length < 3;
  return kvorumctl("cluster roll", [], { "allow-downtime": hasDowntime }).running(
    `ssh {host} sudo systemctl restart ${service}`,
  );
}

export function modeCommand(verb: "allow" | "require"): SuggestedCommand {
  return kvorumctl(`cluster tls ${verb}`).running("ssh {host} sudo kvorumctl");
}

export function toScheme(urls: readonly string[], scheme: "http" | "https"): string[] {
  return [...new Set(urls.map((url) => url.replace(/^https?:/, `${scheme}:`)))];
}

/** Returns the commands that give all peer URLs this scheme. */
export function listUpdates(
  members: readonly MemberState[],
  scheme: "http" | "https",
): SuggestedCommand[] {
  return members.flatMap(({ id, peerUrls }) => {
    const urls = toScheme(peerUrls, scheme).join();
    return urls === peerUrls.join()
      ? []
      : kvorumctl("member update", [hexId(id)], { "peer-urls": urls });
  });
}
