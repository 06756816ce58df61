/** Rebuilds a checkout's bundles for `pnpm start`, unless they are current. */
import { spawnSync } from "node:child_process";
import isCurrent from "../../bin/is-current.js";

if (!isCurrent("dist/kvorumctl.cjs")) {
  const build = ["--conditions=source", "scripts/package/main.ts"];
  // If the build fails, the launchers run the compiler's output.
  const { status } = spawnSync(process.execPath, build, { stdio: "inherit" });
  if (status === 0) spawnSync(process.execPath, ["dist/warm-cache.cjs"]);
}
