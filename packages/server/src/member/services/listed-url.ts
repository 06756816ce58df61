/** A restore without peer flags lists its member at localhost, which does no harm until another member dials it. */
import { isLoopbackHost, isUnspecifiedHost, sharesUrl } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { type MemberUrl, parseUrlList } from "../../base/lib/member-url.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";

const DEFAULT_PORT = "2380";
const DEFAULT_URLS = [`http://localhost:${DEFAULT_PORT}`, `https://localhost:${DEFAULT_PORT}`];

export interface PeerUrlFlags {
  readonly "initial-advertise-peer-urls": readonly MemberUrl[];
  readonly "listen-peer-urls": readonly MemberUrl[];
}

/** Throws an `EtcdError` if `local` is listed at the default URL against its flags, and a new member cannot reach it there. */
export function checkListedUrl(
  { id, peerURLs }: Pick<ClusterMember, "id" | "peerURLs">,
  flags: PeerUrlFlags,
  newUrls: readonly string[],
): void {
  const advertised = flags["initial-advertise-peer-urls"];
  const texts = advertised.map(({ text }) => text);
  const isDefault = peerURLs.length === 1 && sharesUrl(peerURLs, DEFAULT_URLS);
  if (!isDefault || sharesUrl(peerURLs, texts)) return;
  const isListening = flags["listen-peer-urls"].some(
    ({ scheme, hostname, port }) =>
      sharesUrl(peerURLs, [`${scheme}://localhost:${port}`]) &&
      (isUnspecifiedHost(hostname) || ["localhost", "127.0.0.1", "::1"].includes(hostname)),
  );
  const isOnThisHost = ({ hostname }: MemberUrl): boolean =>
    isLoopbackHost(hostname) || advertised.some((own) => own.hostname === hostname);
  if (isListening && newUrls.flatMap((url) => parseUrlList(url)).every(isOnThisHost)) return;
  throw failedPrecondition(
    `member ${formatId(id)} runs at ${texts.join(",")}, but the member list has ${peerURLs.join(",")}, where a new ` +
      `member cannot reach it: first run "kvorumctl member update ${formatId(id)} --peer-urls=${shellQuote(texts.join(","))}"`,
  );
}
