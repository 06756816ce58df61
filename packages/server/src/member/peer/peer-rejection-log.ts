/**
 * Logs which peers the peer port rejected, and why. Rejected peers retry at least once a second, so repeats
 * of the same rejection are rate-limited.
 */
import type { IncomingMessage } from "node:http";
import type { Clock, Log } from "../../base/env/env.ts";
import { findReleaseRefusal } from "../../base/lib/version.ts";
import type { PeerHandler } from "../interfaces.ts";
import { formatId } from "../../store/membership/member.ts";
import { isOtherCluster, parseHex, type PeerIdentity } from "./identity.ts";
import { HEADERS, STATUS_REMOVED, STATUS_TOO_OLD } from "./protocol.ts";
import { parsePeerUrls, parseRelease } from "./peer-headers.ts";

const LOG_INTERVAL_MS = 60_000;
/** Maximum number of distinct rejections tracked. The map is cleared when it is full. */
const TRACKED_MAX = 256;

export interface PeerRejectionLogOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly log: Log;
  readonly identity: PeerIdentity;
  readonly host: Pick<PeerHandler, "neededRelease">;
}

export class PeerRejectionLog {
  readonly #options: PeerRejectionLogOptions;
  /** When each distinct rejection was last logged. */
  readonly #loggedAtMs = new Map<string, number>();

  constructor(options: PeerRejectionLogOptions) {
    this.#options = options;
  }

  add({ headers }: Pick<IncomingMessage, "headers">, status: number): void {
    const { identity, log, host } = this.#options;
    const from = String(headers[HEADERS.from]);
    // Do not log requests from ourselves. While replaying the log, a replacement member dials the URL of the member it
    // replaced, which may now be its own URL.
    if (parseHex(from) === identity.memberId && !isOtherCluster(headers, identity)) return;
    const clusterId = String(headers[HEADERS.clusterId]);
    const to = parseHex(headers[HEADERS.to]);
    if (!this.#shouldLog([from, clusterId, to, status].join())) return;
    const fields = {
      "local-member-id": formatId(identity.memberId),
      "local-member-cluster-id": formatId(identity.clusterId),
      "remote-peer-id": from,
      "remote-peer-cluster-id": clusterId,
    };
    if (parseHex(clusterId) !== identity.clusterId) {
      log.warn("request cluster ID mismatch", fields);
    } else if (isOtherCluster(headers, identity)) {
      log.warn(
        "peer belongs to a different cluster that was bootstrapped with the same members and token",
        fields,
      );
    } else if (status === STATUS_REMOVED) {
      log.warn("rejected a removed member", fields);
    } else if (status === STATUS_TOO_OLD) {
      const release = parseRelease({ headers });
      const peer = {
        "remote-peer-urls": parsePeerUrls({ headers }),
        "remote-peer-release": release,
      };
      const refusal = findReleaseRefusal("a peer", release);
      if (refusal !== undefined) return log.error(refusal, { ...fields, ...peer });
      log.warn("rejected a member whose release does not support all entries in the log", {
        ...fields,
        ...peer,
        "needed-release": host.neededRelease,
        remedy: `install Kvorum ${host.neededRelease} or newer on that member, and restart it`,
      });
    } else {
      log.warn("peer expects a different member at this member's URL", {
        ...fields,
        "wanted-member-id": to === undefined ? "" : formatId(to),
        remedy:
          "if the expected member has replaced this one, move this data directory aside " +
          "and start with --initial-cluster-state=existing; a member with --auto-join needs neither",
      });
    }
  }

  #shouldLog(key: string): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    const loggedAtMs = this.#loggedAtMs.get(key);
    if (loggedAtMs !== undefined && nowMs - loggedAtMs < LOG_INTERVAL_MS) return false;
    if (this.#loggedAtMs.size >= TRACKED_MAX) this.#loggedAtMs.clear();
    this.#loggedAtMs.set(key, nowMs);
    return true;
  }
}
