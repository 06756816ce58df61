/** The skips that no tool or privilege can prevent. Any other one fails a release. */
import { SUITES } from "../etcd/build-suite.ts";
import { skippedTests } from "../etcd/skipped-tests.ts";
import { unsupportedTests } from "../etcd/unsupported-tests.ts";

export function isAllowedSkip(step: string, skip: string): boolean {
  const suite = SUITES.find((name) => step === `etcd --suite ${name}`);
  if (suite !== undefined) {
    return (
      skippedTests[suite].some((test) => new RegExp(`^--- SKIP: ${test} \\(`).test(skip)) ||
      Object.keys(unsupportedTests[suite]).some((test) => skip.startsWith(`${test}: `))
    );
  }
  // The same tests run against MinIO.
  return skip.endsWith(": rclone has neither policies nor encryption");
}
