/** Collects the observations that `doctor` needs beyond those of `status`. They put some load on the members. */
import { setTimeout as pause } from "node:timers/promises";
import { commonFacts } from "./cluster-observations.ts";
import {
  answering,
  type ClusterFacts,
  type DeepFacts,
  type Fact,
  type HistoryHash,
  type MemberFacts,
  type Missing,
  valueOf,
} from "./observations.ts";
import { metricsIn, type Page } from "./member-http.ts";
import type { Metrics } from "./metrics.ts";
import type { Prober } from "./prober.ts";

/**
 * The maximum number of samples of the slow watcher count, taken a second apart because most watchers catch
 * up.
 */
const COUNTS_MAX = 5;
const COUNT_EVERY_MS = 1_000;

const NO_ANSWER: Missing = { missing: "no member is responding" };
const NOBODY = { hasUsers: NO_ANSWER, keys: NO_ANSWER, leases: NO_ANSWER };

export type PageReader = (endpoint: string, path: string) => Promise<Fact<Page>>;

export async function deepFacts(
  facts: ClusterFacts,
  prober: Prober,
  pages: PageReader,
): Promise<ClusterFacts> {
  const all = answering(facts);
  if (all.length === 0) return { ...facts, ...NOBODY };
  const revision = Math.min(...all.map(([, { header }]) => header?.revision ?? 0));
  const examine = async (member: MemberFacts): Promise<MemberFacts> =>
    "missing" in member.status
      ? member
      : { ...member, deep: await memberFacts(member, revision, prober, pages) };
  const [members, common] = await Promise.all([
    Promise.all(facts.members.map(examine)),
    commonFacts(prober),
  ]);
  return { ...facts, members, ...common };
}

async function memberFacts(
  member: MemberFacts,
  revision: number,
  prober: Prober,
  pages: PageReader,
): Promise<DeepFacts> {
  const { endpoint, deep } = member;
  const [vars, lagging, hash] = await Promise.all([
    pages(endpoint, "/debug/vars"),
    laggingWatchers(member, pages),
    prober.ask(endpoint, async (client, options): Promise<HistoryHash> => {
      const { hash: sum, compactRevision } = await client.maintenance.hashKV(
        endpoint,
        revision,
        options,
      );
      return { hash: sum, compactRevision };
    }),
  ]);
  return {
    clock: deep.clock,
    settings: "value" in vars ? settingsIn(vars.value.text) : vars,
    lagging,
    hash,
    afterHash: metricsIn(await pages(endpoint, "/metrics")),
  };
}

async function laggingWatchers(
  { endpoint, metrics }: MemberFacts,
  pages: PageReader,
): Promise<Fact<number>> {
  const countIn = (latest: Fact<Metrics>): number =>
    valueOf(latest)?.value("etcd_debugging_mvcc_slow_watcher_total") ?? 0;
  let latest = metrics;
  let least = countIn(latest);
  for (let counts = 1; counts < COUNTS_MAX && least > 0; counts++) {
    await pause(COUNT_EVERY_MS);
    latest = metricsIn(await pages(endpoint, "/metrics"));
    least = Math.min(least, countIn(latest));
  }
  return "missing" in latest ? latest : { value: least };
}

interface Vars {
  readonly cmdline?: readonly string[];
  /** The effective settings. Only Kvorum reports them. */
  readonly "kvorum.settings"?: Readonly<Record<string, string>>;
}

/** Parses the settings, keyed by flag name. etcd exposes only those on its command line. */
function settingsIn(text: string): Fact<ReadonlyMap<string, string>> {
  let vars: Vars;
  try {
    vars = JSON.parse(text) as Vars;
  } catch {
    return { missing: "/debug/vars is not valid JSON" };
  }
  const { cmdline = [], "kvorum.settings": all } = vars;
  if (all !== undefined) return { value: new Map(Object.entries(all)) };
  const flags = flagsIn(cmdline.slice(1));
  if (flags.has("config-file")) return { missing: "its settings are in a config file" };
  return flags.size === 0 ? { missing: "its command line has no flags" } : { value: flags };
}

function flagsIn(words: readonly string[]): ReadonlyMap<string, string> {
  const flags = new Map<string, string>();
  for (const [i, word] of words.entries()) {
    const [, name, value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) continue;
    const next = words[i + 1];
    flags.set(name, value ?? (next === undefined || next.startsWith("-") ? "true" : next));
  }
  return flags;
}
