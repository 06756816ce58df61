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

  test("gives two programs, whose members take a put, a snapshot and a restore", () =>
    checkInstalled(programs, folder));

  test("gives a screen for people", () => checkScreen(programs));

  test("gives a library that starts members, and a client", () => checkLibrary(programs));

  test("runs as a systemd service, and tells systemd when it serves and when it stops", async (context) => {
    const reason = await noSystemd();
    if (reason !== undefined) return context.skip(reason);
    await checkUnit(folder);
  });
});
