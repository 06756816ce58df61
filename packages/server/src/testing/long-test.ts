import { test, type TestContext, type TestOptions } from "node:test";

type Body = (t: TestContext) => void | Promise<void>;

/** Declares a rare case, which belongs to the long tier although its file may run in an earlier one. */
export const longTest: {
  (name: string, body: Body): unknown;
  (name: string, options: TestOptions, body: Body): unknown;
} = process.env["KVORUM_TEST_LONG"] === undefined ? () => undefined : test;
