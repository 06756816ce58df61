/** Preloaded into a member to delay every file write. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const DELAY_MS = 600;

for (const name of ["write", "writev"]) {
  const write = fs[name];
  fs[name] = (...args) => void setTimeout(() => write(...args), DELAY_MS);
}
syncBuiltinESMExports();
