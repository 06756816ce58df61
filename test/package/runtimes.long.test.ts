/** Runs the installed packages on Bun and Deno. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createSecureCluster } from "../harness/secure-cluster.ts";
import { checkApplication } from "./application.ts";
import { PACKAGES, Project, readFixture } from "./project.ts";

const project = await Project.create(PACKAGES, ["bun@1.5.0", "deno@2.9.6"]);
project.write({
  "app.mjs": readFixture("application"),
  "embed.mjs": `
    import { startMember } from "kvorum";
    await startMember().then((member) => member.stop(), (error) => console.log(error.message));
  `,
});

/** These keep the runtimes from contacting their makers, and from writing to the home directory. */
const SETTINGS = ["DO_NOT_TRACK=1", "DENO_NO_UPDATE_CHECK=1", `HOME=${project.dir}`];

for (const [name, ...command] of [
  ["Bun", "node_modules/.bin/bun", "--no-install"],
  ["Deno", "node_modules/.bin/deno", "run", "--allow-all"],
] as const) {
  test(`${name}: a watch and a lock over mTLS survive the loss of their member`, async (t) => {
    const secure = await createSecureCluster({ size: 3 });
    t.after(() => secure.cluster.dispose());
    await secure.cluster.startAll();
    await checkApplication(project, ["env", ...SETTINGS, ...command, "app.mjs"], secure);
  });

  test(`${name}: embedding fails with one line`, async () => {
    const { stdout, stderr } = await project.run("env", [...SETTINGS, ...command, "embed.mjs"]);
    assert.match(
      stdout + stderr,
      new RegExp(`^an embedded member needs Node\\.js, .*${name}: .*\n$`),
    );
  });
}
