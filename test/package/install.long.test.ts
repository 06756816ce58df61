// @exclusive It rebuilds dist/, which other suites pack.
import { before, describe, test } from "node:test";
import { skipWithoutRocks } from "../../packages/server/src/store/storage/testing/rocks-available.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import {
  checkDropIn,
  checkInstalled,
  checkLibrary,
  checkRocksdb,
  checkUi,
  INSTALLERS,
  packTarball,
} from "./installed.ts";
import { checkCluster } from "./installed-cluster.ts";
import { checkUnit, systemdSkipReason } from "./systemd.ts";

const isOnline = (await runCommand("npm", ["ping"], { env: process.env })).code === 0;

describe("the package, installed with npm alone", {
  skip: isOnline ? false : "the npm registry is unreachable",
}, () => {
  const dir = makeTempDir("installed");
  let binDir = "";
  before(async () => {
    binDir = await INSTALLERS.npm(await packTarball(), dir);
  });

  test("provides both binaries, which handle a put, a snapshot and a restore", () =>
    checkInstalled(binDir, dir));

  test("provides the names of etcd's programs, but only on request", () => checkDropIn(binDir));

  test("runs a cluster that restores itself, and decodes Kubernetes objects", () =>
    checkCluster(binDir));

  test("provides the terminal UI", () => checkUi(binDir));

  test("provides the embedded server library and the client", () => checkLibrary(binDir));

  test("runs on RocksDB, or says what to install", { skip: skipWithoutRocks() }, () =>
    checkRocksdb(dir),
  );

  test("runs as a systemd service, and notifies systemd when it is ready and when it stops", async (context) => {
    const reason = await systemdSkipReason();
    if (reason !== undefined) return context.skip(reason);
    await checkUnit(dir);
  });
});
