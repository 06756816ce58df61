/** The skips that no tool or privilege can prevent. Any other one fails a release. */
import { unsupportedTests } from "../etcd/unsupported-tests.ts";

const UNSUPPORTED = Object.values(unsupportedTests).flatMap((tests) => Object.keys(tests));

export function isAllowedSkip(step: string, skip: string): boolean {
  if (step.startsWith("etcd --suite ")) {
    // etcd's tests also skip themselves, for example on a binary without Go failpoints.
    return (
      skip.startsWith("--- SKIP: ") || UNSUPPORTED.some((test) => skip.startsWith(`${test}: `))
    );
  }
  // The same tests run against MinIO.
  return skip.endsWith(": rclone has neither policies nor encryption");
}
