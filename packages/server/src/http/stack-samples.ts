/** Converts V8 profiles to stack samples. */
import type { CpuProfile, HeapProfile } from "../env/profiler.ts";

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

/** Returns the hit count and the CPU time in nanoseconds for each stack. */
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
