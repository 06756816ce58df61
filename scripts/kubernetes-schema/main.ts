/** Runs the Go program beside this file. For a newer Kubernetes, first upgrade the modules in its go.mod. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

const cwd = import.meta.dirname;
const table = execFileSync("go", ["run", "."], { cwd, stdio: ["ignore", "pipe", "inherit"] });
writeFileSync(join(cwd, "../../packages/ctl/src/kubernetes/schema-table.ts"), table);
