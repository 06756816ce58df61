/** The flags of `--auto-join`: the defaults that let all members share a command line, and the initial restore. */
import { canonicalHost, isUnspecifiedHost } from "@kvorum/proto";
import { parseStoreUrl, type StoreUrl } from "../base/object-store/store-url.ts";
import { parseRfc3339 } from "../base/env/timestamp.ts";
import { parseInitialCluster } from "../base/lib/initial-cluster.ts";
import { isSocketUrl, joinHostPort } from "../base/lib/member-url.ts";
import { quoteInput, ValueError } from "../base/lib/value-error.ts";
import { forFlag } from "./backup-values.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import type { FlagValues } from "./flags/flags.ts";

const CLIENT_PORT = 2379;
const CONFLICTING_FLAGS = ["join", "join-file", "discovery-srv", "discovery-endpoints"];
const ARCHIVE_FLAGS = ["initial-restore-at", "initial-restore-timeline"] as const;

export interface InitialRestore {
  readonly location: string;
  /** Undefined for a path. */
  readonly url: StoreUrl | undefined;
  readonly target: {
    readonly timeline?: string;
    readonly revision?: number;
    readonly timeMs?: number;
  };
  /** The given flags that only an archive can satisfy. */
  readonly archiveFlags: readonly string[];
}

function setDefault(flags: FlagSet, name: string, values: readonly string[]): void {
  if (!flags.isSet(name) && values.length > 0) flags.set(name, [...new Set(values)].join(","));
}

/** Call before the saved settings are applied, because the name locates them. Throws `ValueError`. */
export function applyAutoJoinName(flags: FlagSet, hostName: string): void {
  if (!flags.get("auto-join", "bool")) return;
  const conflicting = CONFLICTING_FLAGS.find((name) => !flags.isDefault(name));
  if (conflicting !== undefined) {
    throw new ValueError(`--auto-join and --${conflicting} are mutually exclusive`);
  }
  if (!flags.isSet("initial-cluster")) {
    throw new ValueError("--auto-join needs --initial-cluster with every member, as name=url");
  }
  // The random token that `kvorum init` saved is known only to the first member, so it must not apply.
  setDefault(flags, "initial-cluster-token", [flags.get("initial-cluster-token", "string")]);
  const listed = parseInitialCluster(flags.get("initial-cluster", "string"));
  if (flags.isSet("name")) return;
  const shortName = hostName.split(".")[0]!;
  const local = [hostName, shortName].find((host) => listed.some(({ name }) => name === host));
  // Saved URLs would let a converted member start under the host's name, and fail only once it has lost its disk.
  if (local === undefined && !flags.isSet("initial-advertise-peer-urls")) {
    throw new ValueError(
      `--initial-cluster has no member named ${quoteInput(shortName)}, which is this host's name: set --name`,
    );
  }
  flags.set("name", local ?? shortName);
}

/**
 * Derives the member's URLs from its entry in `--initial-cluster`. Call after the saved settings are applied, so that
 * a member keeps its saved listeners and TLS.
 */
export function applyAutoJoinUrls(flags: FlagSet): void {
  if (!flags.get("auto-join", "bool")) return;
  const listed = parseInitialCluster(flags.get("initial-cluster", "string"));
  const local = listed.find(({ name }) => name === flags.get("name", "string"));
  setDefault(flags, "initial-advertise-peer-urls", local?.peerURLs ?? []);
  if (!flags.isSet("initial-advertise-peer-urls")) return;
  const peers = flags.get("initial-advertise-peer-urls", "urls").filter((url) => !isSocketUrl(url));
  const hasClientTls = flags.get("cert-file", "string") !== "" || flags.get("auto-tls", "bool");
  const listenUrls = peers.map(({ scheme, port }) => `${scheme}://0.0.0.0:${port}`);
  setDefault(flags, "listen-peer-urls", listenUrls);
  const clientScheme = hasClientTls ? "https" : "http";
  setDefault(flags, "listen-client-urls", [`${clientScheme}://0.0.0.0:${CLIENT_PORT}`]);
  const listeners = flags.get("listen-client-urls", "urls").filter((url) => !isSocketUrl(url));
  const advertised = peers.flatMap(({ hostname }) =>
    listeners
      .filter((listener) => isReachedAt(listener.hostname, hostname))
      .map(({ scheme, port }) => `${scheme}://${joinHostPort(hostname, port)}`),
  );
  setDefault(flags, "advertise-client-urls", advertised);
}

function isReachedAt(listenHost: string, host: string): boolean {
  return isUnspecifiedHost(listenHost) || canonicalHost(listenHost) === canonicalHost(host);
}

/** Throws `ValueError`. */
export function initialRestore(flags: FlagValues): InitialRestore | undefined {
  const { "initial-restore-from": from, "initial-restore-timeline": timeline } = flags;
  if (from === "") {
    const names = [...ARCHIVE_FLAGS, "initial-restore-identity-file"] as const;
    const stray = names.find((name) => flags[name] !== "");
    if (stray === undefined) return undefined;
    throw new ValueError(`--${stray} needs --initial-restore-from`);
  }
  const isUrl = /^\w+:\/\//.test(from);
  return {
    location: from,
    url: isUrl ? forFlag("initial-restore-from", () => parseStoreUrl(from)) : undefined,
    target: { ...parsePoint(flags["initial-restore-at"]), ...(timeline !== "" && { timeline }) },
    archiveFlags: ARCHIVE_FLAGS.filter((name) => flags[name] !== ""),
  };
}

/** Relative times are not accepted, because a flag is read again at every start. */
function parsePoint(text: string): { readonly revision?: number; readonly timeMs?: number } {
  if (text === "") return {};
  if (/^[1-9]\d{0,14}$/.test(text)) return { revision: Number(text) };
  const timeMs = parseRfc3339(text);
  if (!Number.isNaN(timeMs)) return { timeMs };
  throw new ValueError(
    `--initial-restore-at must be a revision or a time such as 2026-03-01T09:30:00Z, not ${quoteInput(text)}`,
  );
}
