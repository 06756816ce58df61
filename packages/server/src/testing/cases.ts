/** Returns the number of cases for a randomized test: `normal` under `pnpm test`, `long` under `pnpm test long`. */
export function caseCount(normal: number, long: number): number {
  return process.env["KVORUM_TEST_LONG"] === undefined ? normal : long;
}
