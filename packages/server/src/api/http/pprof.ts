/** `/debug/pprof`: CPU and heap profiles in pprof format. */
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { Profile } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import {
  CPU_PERIOD_MICROSECONDS,
  type CpuProfile,
  HEAP_PERIOD_BYTES,
  type HeapProfile,
  Profiler,
} from "../../base/env/profiler.ts";
import type { HttpDocument, DocumentSource } from "./client-http.ts";

const SECONDS_DEFAULT = 30;
const SECONDS_MAX = 600;
const TEXT_TYPE = "text/plain; charset=utf-8";

const INDEX = `profile?seconds=${SECONDS_DEFAULT}  CPU time of the main thread
heap  memory in use, by the function that allocated it
`;

export function pprofDocuments(clock: Clock): [path: string, source: DocumentSource][] {
  const profiler = new Profiler(clock);
  return [
    ["/debug/pprof/", () => ({ type: TEXT_TYPE, body: INDEX })],
    ["/debug/pprof/profile", (query) => cpuDocument(profiler, clock, query)],
    ["/debug/pprof/heap", () => heapDocument(profiler, clock)],
  ];
}

async function cpuDocument(
  profiler: Profiler,
  clock: Clock,
  query: URLSearchParams,
): Promise<HttpDocument> {
  const requested = Number(query.get("seconds"));
  const seconds = requested > 0 ? Math.min(requested, SECONDS_MAX) : SECONDS_DEFAULT;
  const startedAtMs = clock.wallMs();
  const profile = await profiler.cpu(seconds * 1_000);
  if (profile === undefined) {
    return { type: TEXT_TYPE, status: 500, body: "Could not enable CPU profiling: it is in use\n" };
  }
  const period = { type: "cpu", unit: "nanoseconds", interval: CPU_PERIOD_MICROSECONDS * 1_000 };
  const types = [{ type: "samples", unit: "count" }, period];
  const durationMs = seconds * 1_000;
  return pprofDocument({ types, period, startedAtMs, durationMs, samples: cpuSamples(profile) });
}

async function heapDocument(profiler: Profiler, clock: Clock): Promise<HttpDocument> {
  const period = { type: "inuse_space", unit: "bytes", interval: HEAP_PERIOD_BYTES };
  const samples = heapSamples(await profiler.heap());
  const startedAtMs = clock.wallMs();
  return pprofDocument({ types: [period], period, startedAtMs, durationMs: 0, samples });
}

interface ValueType {
  readonly type: string;
  readonly unit: string;
}

export interface ProfileData {
  /** Types of the values in each sample. */
  readonly types: readonly ValueType[];
  readonly period: ValueType & { readonly interval: number };
  readonly startedAtMs: number;
  readonly durationMs: number;
  readonly samples: readonly StackSample[];
}

async function pprofDocument(data: ProfileData): Promise<HttpDocument> {
  const body = await promisify(gzip)(Profile.encode(toProfile(data)));
  return { type: "application/octet-stream", body };
}

/** Assigns consecutive ids to strings, starting at 1. */
class Interner {
  readonly #ids = new Map<string, number>();

  /** Returns the id of `name`. Calls `onNew` if the id was just assigned. */
  intern(name: string, onNew: (number: number) => void = () => undefined): number {
    return this.#ids.getOrInsertComputed(name, () => {
      onNew(this.#ids.size + 1);
      return this.#ids.size + 1;
    });
  }

  get names(): string[] {
    return [...this.#ids.keys()];
  }
}

const MAPPING_ID = 1;

function toProfile({ types, period, startedAtMs, durationMs, samples }: ProfileData): Profile {
  const strings = new Interner();
  const locations = new Interner();
  const profile = Profile.create();
  const toValueType = ({ type, unit }: ValueType) => ({
    type: strings.intern(type),
    unit: strings.intern(unit),
  });
  const internLocation = ({ functionName, url, lineNumber }: Frame): number =>
    locations.intern(`${url}:${lineNumber}:${functionName}`, (id) => {
      const [name, filename] = [strings.intern(functionName || "(anonymous)"), strings.intern(url)];
      const line = lineNumber + 1;
      profile.function.push({ id, name, filename, startLine: line });
      profile.location.push({ id, mappingId: MAPPING_ID, line: [{ functionId: id, line }] });
    });
  profile.sampleType = types.map(toValueType);
  profile.periodType = toValueType(period);
  profile.period = period.interval;
  profile.timeNanos = BigInt(Math.round(startedAtMs)) * 1_000_000n;
  profile.durationNanos = durationMs * 1e6;
  const mappingFlags = { hasFunctions: true, hasFilenames: true, hasLineNumbers: true };
  profile.mapping = [{ id: MAPPING_ID, filename: strings.intern("kvorum"), ...mappingFlags }];
  profile.sample = samples.map(({ frames, values }) => ({
    locationId: frames.map(internLocation),
    value: [...values],
  }));
  profile.stringTable = ["", ...strings.names];
  return profile;
}

export interface Frame {
  readonly functionName: string;
  readonly url: string;
  /** Zero-based line number of the function definition. */
  readonly lineNumber: number;
}

export interface StackSample {
  /** The innermost frame comes first. */
  readonly frames: readonly Frame[];
  readonly values: readonly number[];
}

/** V8's synthetic frames for idle time and for the root of the call tree. */
const SYNTHETIC_FRAMES: ReadonlySet<string> = new Set(["(idle)", "(root)"]);

/** Converts a V8 profile to stack samples, each with its hit count and CPU time in nanoseconds. */
export function cpuSamples({ nodes, samples = [], timeDeltas = [] }: CpuProfile): StackSample[] {
  const microseconds = new Map<number, number>();
  for (const [index, id] of samples.entries()) {
    // A sample accounts for the time until the next sample.
    const duration = Math.max(timeDeltas[index + 1] ?? 0, 0);
    microseconds.set(id, (microseconds.get(id) ?? 0) + duration);
  }
  const parents = new Map(
    nodes.flatMap((node) => (node.children ?? []).map((child) => [child, node] as const)),
  );
  const getStack = (id: number, leaf: Frame): Frame[] => {
    const frames = [leaf];
    for (let node = parents.get(id); node !== undefined; node = parents.get(node.id)) {
      frames.push(node.callFrame);
    }
    return frames.filter(isRealFrame);
  };
  return nodes
    .filter(({ id, callFrame }) => isRealFrame(callFrame) && microseconds.has(id))
    .map(({ id, callFrame, hitCount = 0 }) => ({
      frames: getStack(id, callFrame),
      values: [hitCount, (microseconds.get(id) ?? 0) * 1_000],
    }));
}

/** Returns the in-use bytes allocated by each stack. */
export function heapSamples({ head }: HeapProfile): StackSample[] {
  const samples: StackSample[] = [];
  const visit = (node: HeapProfile["head"], callers: readonly Frame[]): void => {
    const frames = isRealFrame(node.callFrame) ? [node.callFrame, ...callers] : callers;
    if (node.selfSize > 0) samples.push({ frames, values: [node.selfSize] });
    for (const child of node.children) visit(child, frames);
  };
  visit(head, []);
  return samples;
}

function isRealFrame({ functionName }: Frame): boolean {
  return !SYNTHETIC_FRAMES.has(functionName);
}
