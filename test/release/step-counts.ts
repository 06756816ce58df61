import type { Counts, Outcome } from "../harness/suite-process.ts";

const SUMMARY = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/gm;
/** The scenarios on hosts put the elapsed time before each line. */
const SKIP = /^ *(?:\d+s )?(?:skipped:? |(?=--- SKIP: ))(.+)$/gm;

/** A script exits with 0 after it has skipped something, so its counts come from its output. */
export function stepCounts({ suite, output, passed, failed, skipped }: Outcome): Counts {
  if (!suite.isScript) return { passed, failed, skipped };
  const summary = [...output.matchAll(SUMMARY)].at(-1);
  const named = [...output.matchAll(SKIP)].map(([, skip = ""]) => skip);
  const unnamed = Number(summary?.[3] ?? 0) - named.length;
  return {
    passed: Number(summary?.[1] ?? passed),
    failed: Math.max(failed, Number(summary?.[2] ?? 0)),
    skipped: unnamed > 0 ? [...named, `${unnamed} without a reason`] : named,
  };
}
