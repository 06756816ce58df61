import { before, describe, test } from "node:test";
import { temporaryFolder } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { checkInstalled, checkLibrary, checkScreen, INSTALLERS, packTarball } from "./installed.ts";
import { checkUnit, noSystemd } from "./systemd.ts";

const isOnline = (await runCommand("npm", ["ping"], { env: process.env })).code === 0;

describe("the package, installed with npm alone", {
  skip: isOnline ? false : "npm reaches no registry here",
}, () => {
  const folder = temporaryFolder("installed");
  let programs = "";
  before(async () => {
    programs = await INSTALLERS.npm(await packTarball(), folder);
  });

  test("provides both binaries, which handle a put, a snapshot and a restore", () =>
    checkInstalled(programs, folder));

  test("provides the terminal UI", () => checkScreen(programs));

  test("provides the embedded server library and the client", () => checkLibrary(programs));

  test("runs as a systemd service, and notifies systemd when it is ready and when it stops", async (context) => {
    const reason = await noSystemd();
    if (reason !== undefined) return context.skip(reason);
    await checkUnit(folder);
  });
});
