/** Runs the arm64 archive under qemu-aarch64, and passes data directories between it and the x64 archive. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { IMAGE_DIR } from "./disk-image.ts";
import { onHost, SLOW } from "./on-host.ts";
import { step } from "./step.ts";

const CTL = "bin/kvorumctl --dial-timeout=60s --command-timeout=120s";

async function unpack(archive: string): Promise<string> {
  const dir = makeTempDir("archive");
  await onHost(`tar -xf '${archive}' --strip-components=1`, { cwd: dir });
  return dir;
}

/** Wraps the archive's runtime in a script, because a binfmt_misc rule would change the whole host. */
async function emulateRuntime(dir: string): Promise<void> {
  const node = await onHost(`find ${dir} -type f -name node`);
  renameSync(node, `${node}.arm64`);
  const script = `#!/bin/sh\nexec qemu-aarch64 -cpu neoverse-n1 -L ${IMAGE_DIR}/arm64 ${node}.arm64 "$@"\n`;
  writeFileSync(node, script, { mode: 0o755 });
  assert.equal(await onHost(`${node} -p process.arch`), "arm64");
}

/** Runs a member of the archive during `work`, and then kills it, so that the next one also replays the WAL. */
async function withMember(
  archive: string,
  flags: readonly string[],
  work: () => Promise<unknown>,
): Promise<void> {
  const member = startCommand(join(archive, "bin/kvorum"), flags);
  const exited = once(member, "exit");
  let log = "";
  member.stderr!.on("data", (chunk) => (log += chunk));
  const isReady = (): boolean => {
    if (member.exitCode !== null || member.signalCode !== null) throw new PermanentError(log);
    return log.includes("ready to serve client requests");
  };
  try {
    await waitFor(isReady, "the member", { ...SLOW, intervalMs: 100 });
    await work();
  } finally {
    member.kill("SIGKILL");
    await exited;
  }
}

async function checkEngine(x64: string, arm64: string, engine: string): Promise<void> {
  const cwd = makeTempDir("data");
  const flags = [`--data-dir=${cwd}/data`, `--storage-engine=${engine}`];
  const sh = (script: string): Promise<string> => onHost(script, { cwd });
  const [native, emulated] = [x64, arm64].map((dir) => `${dir}/${CTL} --user=root:secret`);
  const readAll = `${native} get --prefix '' | sha256sum; ${native} endpoint hashkv`;
  let written = "";
  await withMember(x64, flags, async () => {
    const ctl = `${x64}/${CTL}`;
    await sh(`${ctl} put from x64; head -c 500000 /dev/urandom | base64 | ${ctl} put large
${ctl} defrag; ${ctl} user add root:secret; ${ctl} auth enable`);
    written = await sh(readAll);
  });
  await withMember(arm64, flags, async () => {
    assert.equal(await sh(readAll), written);
    // Under emulation, a few password checks saturate the member.
    assert.match(await sh(`${native} status --skip overload`), new RegExp(engine));
    await sh(`${emulated} put from arm64; ${native} compaction --physical 4; ${native} defrag
${native} snapshot save arm64.db; ${native} snapshot status arm64.db`);
    written = await sh(readAll);
  });
  await withMember(x64, flags, async () => {
    assert.equal(await sh(readAll), written);
    assert.equal(await sh(`${native} get from --print-value-only`), "arm64");
  });
}

export async function checkArm64(x64Archive: string, arm64Archive: string): Promise<void> {
  const [x64, arm64] = [await unpack(x64Archive), await unpack(arm64Archive)];
  await emulateRuntime(arm64);
  for (const engine of ["leveldb", "rocksdb"]) {
    await step(`${engine}: from x64 to arm64 and back`, () => checkEngine(x64, arm64, engine));
  }
}
