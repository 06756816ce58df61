/**
 * Returns the number of cases for a randomized test: `usual` under `pnpm test`, `long` under
 * `pnpm test:long`.
 */
export function cases(usual: number, long: number): number {
  return process.env["KVORUM_TEST_LONG"] === undefined ? usual : long;
}
