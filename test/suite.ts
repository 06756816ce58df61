/** Runs one file of tests that spawn processes: `node … test/suite.ts test/e2e/tls.slow.test.ts`. */
import { resolve } from "node:path";
import { exitAfterTests, runTestFiles } from "./harness/run-test-files.ts";

await runTestFiles(process.argv.slice(2).map((file) => resolve(file)));
exitAfterTests();
