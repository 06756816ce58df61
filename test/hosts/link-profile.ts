/** The properties of the link between two hosts, and how a seed draws them. */
import type { Random } from "../diff/random.ts";

export interface LinkProfile {
  readonly roundTripMs: number;
  /** For each direction. */
  readonly mbits: number;
  /** The most by which a packet is delayed further. Packets stay in order. */
  readonly jitterMs: number;
  /** The fraction of packets that are dropped. */
  readonly loss: number;
}

/** Indexed by the numbers of both hosts minus one, and symmetric. */
export type LinkProfiles = readonly (readonly LinkProfile[])[];

const ROUND_TRIP_MS_MIN = 0.2;
/** The longest round trip of a deployment: zones, regions, or continents. */
const ROUND_TRIP_MS_MAX = [2, 60, 150, 400, 400];
const MBITS = [8, 8, 16, 32, 100, 1000];
const MBITS_MIN = 8;
const LOSS_MAX = 0.01;
/** The constant of the Mathis equation, times the megabits of a segment. */
const MATHIS_MBITS = (1.22 * 1448 * 8) / 1e6;

/** Returns the throughput of one TCP connection. Loss limits it on a long link, whatever the bandwidth. */
export function usableMbits({ roundTripMs, mbits, loss }: LinkProfile): number {
  return Math.min(mbits, MATHIS_MBITS / (roundTripMs / 1000) / Math.sqrt(loss));
}

function drawProfile(random: Random, longestMs: number): LinkProfile {
  const roundTripMs = random.chance(0.6)
    ? longestMs * (1 - random.next() / 2)
    : ROUND_TRIP_MS_MIN * (longestMs / ROUND_TRIP_MS_MIN) ** random.next();
  // No product could make progress if loss left a connection less than the lowest bandwidth.
  const lossMax = Math.min(LOSS_MAX, (MATHIS_MBITS / (roundTripMs / 1000) / MBITS_MIN) ** 2);
  return {
    roundTripMs,
    mbits: random.pick(MBITS),
    jitterMs: (roundTripMs / 10) * random.next(),
    loss: random.chance(0.5) ? lossMax * random.next() : 0,
  };
}

/** With `fixed`, all links have that profile. */
export function drawProfiles(random: Random, hosts: number, fixed?: LinkProfile): LinkProfiles {
  const longestMs = random.pick(ROUND_TRIP_MS_MAX);
  const drawn = random.list(hosts, () =>
    random.list(hosts, () => fixed ?? drawProfile(random, longestMs)),
  );
  return drawn.map((row, a) => row.map((_, b) => drawn[Math.min(a, b)]![Math.max(a, b)]!));
}

/** Parses "MS,MBITS[,JITTER_MS[,LOSS_PERCENT]]". Returns undefined if the text is invalid. */
export function parseProfile(text: string): LinkProfile | undefined {
  const numbers = text.split(",").map(Number);
  const [roundTripMs = 0, mbits = 0, jitterMs = 0, percent = 0] = numbers;
  const isValid = numbers.length <= 4 && numbers.every((value) => value >= 0 && value < Infinity);
  if (!isValid || roundTripMs === 0 || mbits === 0 || percent >= 100) return undefined;
  return { roundTripMs, mbits, jitterMs, loss: percent / 100 };
}

function describeProfile({ roundTripMs, mbits, jitterMs, loss }: LinkProfile): string {
  const round = (value: number): number => Number(value.toPrecision(3));
  return `${round(roundTripMs)} ms, ${mbits} Mbit/s, jitter ${round(jitterMs)} ms, loss ${round(100 * loss)}%`;
}

/** Returns a line for each link between the first `hosts` hosts. */
export function describeProfiles(profiles: LinkProfiles, hosts: number): string[] {
  return profiles
    .slice(0, hosts)
    .flatMap((row, b) =>
      row.slice(0, b).map((profile, a) => `  m${a + 1} <-> m${b + 1}: ${describeProfile(profile)}`),
    );
}

/** The flags that etcd's tuning guide gives for the longest link between the first `hosts` hosts. */
export function tuneTimeouts(profiles: LinkProfiles, hosts: number): Record<string, number> {
  const links = profiles.slice(0, hosts).flatMap((row, host) => row.slice(0, host));
  const heartbeatMs = Math.ceil(Math.max(100, ...links.map(({ roundTripMs }) => roundTripMs)));
  return { "heartbeat-interval": heartbeatMs, "election-timeout": 10 * heartbeatMs };
}
