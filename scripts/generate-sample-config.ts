/** Generates deploy/kvorum.conf.yml from the flag tables. A unit test fails if the file is out of date. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateSampleFile } from "../packages/server/src/config/sample-file.ts";

writeFileSync(join(import.meta.dirname, "../deploy/kvorum.conf.yml"), generateSampleFile());
