/** The flags of `--auto-join`: the defaults that let all members share a command line, and their validation. */
import { areSameUrls, canonicalUrl } from "@kvorum/proto";
import { parseStoreUrl, type StoreUrl } from "../backup/store/store-url.ts";
import { parseInitialCluster } from "../lib/initial-cluster.ts";
import { isSecureUrl, isSocketUrl, joinHostPort, parseUrl } from "../lib/member-url.ts";
import { quoteInput, ValueError } from "../lib/value-error.ts";
import type { Config } from "./config.ts";
import type { FlagSet } from "./flags/flag-set.ts";
import type { FlagValues } from "./flags/flags.ts";

const CLIENT_PORT = 2379;
const CONFLICTING_FLAGS = ["join", "join-file", "discovery-srv", "discovery-endpoints"];
const ARCHIVE_FLAGS = [
  "initial-restore-at",
  "initial-restore-timeline",
  "initial-restore-identity-file",
];
const RFC_3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

export type InitialRestore =
  | { readonly kind: "file"; readonly path: string }
  | {
      readonly kind: "archive";
      readonly url: StoreUrl;
      readonly target: {
        readonly timeline?: string;
        readonly revision?: number;
        readonly timeMs?: number;
      };
    };

/** Derives the member's name and URLs from its entry in `--initial-cluster`. Throws `ValueError`. */
export function applyAutoJoinDefaults(flags: FlagSet, hostName: string): void {
  if (!flags.get("auto-join", "bool")) return;
  const conflicting = CONFLICTING_FLAGS.find((name) => !flags.isDefault(name));
  if (conflicting !== undefined) {
    throw new ValueError(`--auto-join and --${conflicting} are mutually exclusive`);
  }
  if (!flags.isSet("initial-cluster")) {
    throw new ValueError("--auto-join needs --initial-cluster with every member, as name=url");
  }
  const setDefault = (name: string, values: readonly string[]): void => {
    if (!flags.isSet(name) && values.length > 0) flags.set(name, [...new Set(values)].join(","));
  };
  // The random token that `kvorum init` saved is known only to the first member, so it must not apply.
  setDefault("initial-cluster-token", [flags.get("initial-cluster-token", "string")]);
  const listed = parseInitialCluster(flags.get("initial-cluster", "string"));
  const isListed = listed.some(({ name }) => name === hostName);
  setDefault("name", [isListed ? hostName : hostName.split(".")[0]!]);
  const local = listed.find(({ name }) => name === flags.get("name", "string"));
  setDefault("initial-advertise-peer-urls", local?.peerURLs ?? []);
  if (!flags.isSet("initial-advertise-peer-urls")) return;
  const peers = flags.get("initial-advertise-peer-urls", "urls").filter((url) => !isSocketUrl(url));
  const hasClientTls = flags.get("cert-file", "string") !== "" || flags.get("auto-tls", "bool");
  const clientUrl = (host: string): string =>
    `${hasClientTls ? "https" : "http"}://${joinHostPort(host, CLIENT_PORT)}`;
  const listenUrls = peers.map(({ scheme, port }) => `${scheme}://0.0.0.0:${port}`);
  setDefault("listen-peer-urls", listenUrls);
  // Another port or scheme would make the default wrong, so the advertised URLs must then be given too.
  if (flags.isSet("listen-client-urls")) return;
  setDefault("listen-client-urls", [clientUrl("0.0.0.0")]);
  setDefault(
    "advertise-client-urls",
    peers.map(({ hostname }) => clientUrl(hostname)),
  );
}

/** Throws `ValueError`. */
export function initialRestore(flags: FlagValues): InitialRestore | undefined {
  const { "initial-restore-from": from, "initial-restore-timeline": timeline } = flags;
  if (!/^\w+:\/\//.test(from)) {
    const stray = ARCHIVE_FLAGS.find((name) => flags[name as keyof FlagValues] !== "");
    if (stray === undefined) return from === "" ? undefined : { kind: "file", path: from };
    throw new ValueError(`--${stray} needs the URL of an archive in --initial-restore-from`);
  }
  const point = parsePoint(flags["initial-restore-at"]);
  try {
    const target = { ...point, ...(timeline !== "" && { timeline }) };
    return { kind: "archive", url: parseStoreUrl(from), target };
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw new ValueError(`--initial-restore-from: ${error.message}`);
  }
}

/** Relative times are not accepted, because a flag is read again at every start. */
function parsePoint(text: string): { readonly revision?: number; readonly timeMs?: number } {
  if (text === "") return {};
  if (/^[1-9]\d{0,14}$/.test(text)) return { revision: Number(text) };
  const timeMs = RFC_3339.test(text) ? Date.parse(text) : Number.NaN;
  if (!Number.isNaN(timeMs)) return { timeMs };
  throw new ValueError(
    `--initial-restore-at must be a revision or a time such as 2026-03-01T09:30:00Z, not ${quoteInput(text)}`,
  );
}

/** Throws `ValueError`. */
export function checkAutoJoin(config: Config): void {
  const { flags, clientTls } = config;
  if (!flags["auto-join"]) {
    const stray = flags["initial-auth"] ? "auth" : config.initialRestore && "restore-from";
    if (stray !== undefined) throw new ValueError(`--initial-${stray} needs --auto-join`);
    return;
  }
  if (flags["initial-auth"] && !clientTls.clientCertAuth) {
    throw new ValueError("--initial-auth needs --client-cert-auth, because root has no password");
  }
  if (config.initialRestore !== undefined && flags["initial-cluster-state"] === "existing") {
    throw new ValueError(
      "--initial-restore-from and --initial-cluster-state=existing are mutually exclusive",
    );
  }
  checkListed(config);
  checkCredential(config);
}

function checkListed({ flags, name }: Config): void {
  const listed = parseInitialCluster(flags["initial-cluster"]);
  const urls = listed.flatMap(({ peerURLs }) => peerURLs.map(canonicalUrl));
  const duplicate = urls.find((url, position) => urls.indexOf(url) !== position);
  if (duplicate !== undefined) throw new ValueError(`--initial-cluster has ${duplicate} twice`);
  const local = listed.find((member) => member.name === name);
  const advertised = flags["initial-advertise-peer-urls"];
  const isDefault = advertised.every(({ hostname }) => hostname === "localhost");
  if (local === undefined && (flags["initial-cluster-state"] !== "existing" || isDefault)) {
    throw new ValueError(
      `--initial-cluster has no member named ${quoteInput(name)}: add it, or correct --name; to join without ` +
        "being listed, set --initial-cluster-state=existing and --initial-advertise-peer-urls",
    );
  }
  const texts = advertised.map((url) => url.text);
  if (local === undefined || areSameUrls(local.peerURLs, texts)) return;
  throw new ValueError(
    `--initial-cluster has ${name}=${local.peerURLs.join(",")}, but --initial-advertise-peer-urls is ${texts.join(",")}`,
  );
}

/** The leader would refuse every applicant, which only shows once a member is lost. */
function checkCredential({ flags, clientTls, peerTls }: Config): void {
  if (clientTls.trustedCaFile === "" && peerTls.trustedCaFile === "") return;
  const listed = parseInitialCluster(flags["initial-cluster"]).flatMap(({ peerURLs }) => peerURLs);
  const urls = [...flags["listen-peer-urls"], ...listed.map((url) => parseUrl(url))];
  if (peerTls.trustedCaFile !== "" && urls.every(isSecureUrl)) return;
  throw new ValueError(
    "--auto-join needs peer mTLS in a cluster that uses certificates: set --peer-cert-file, --peer-key-file, " +
      "--peer-trusted-ca-file and --peer-client-cert-auth, and use https:// in all peer URLs",
  );
}
