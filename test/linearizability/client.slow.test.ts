/**
 * Checks the client library's failover: while one member at a time fails, its requests are linearizable, no write is
 * applied twice, and its watches deliver each event once. `SEED=7` draws other requests and faults.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "../client/connect.ts";
import { waitFor, waitForMore } from "../harness/wait-for.ts";
import { ChangeLog, readRevision } from "./change-log.ts";
import { findViolations } from "./find-violations.ts";
import { checkWithPorcupine, skip } from "./porcupine.ts";
import {
  FAULTS,
  finish,
  injectFault,
  makeProgress,
  type Scene,
  SEED,
  shuffle,
  startScene,
} from "./scene.ts";

const CYCLES = process.env["KVORUM_TEST_LONG"] === undefined ? 1 : 4;
const DROPPED_RESPONSES = 12;

async function injectFaults(scene: Scene): Promise<void> {
  const { dropper, workload, prng } = scene;
  await makeProgress(scene);
  for (let count = 0; count < DROPPED_RESPONSES; count++) {
    await dropper.dropNext();
    await waitForMore(() => workload.succeeded, 10, "requests after a lost response");
  }
  for (const name of shuffle(prng, Object.keys(FAULTS))) await injectFault(scene, name);
}

test(`the client's history under faults is linearizable, seed ${SEED}`, { skip }, async (t) => {
  const scene = await startScene(t);
  const { cluster, proxy, workload, clients } = scene;
  const watches = clients.map((client) => new ChangeLog(client));
  for (let cycle = 0; cycle < CYCLES; cycle++) await injectFaults(scene);
  for (const name of ["resend", "late copy: ok"]) await waitFor(() => proxy.counts[name], name);
  const unknown = await finish(scene);

  const { history } = workload;
  const direct = connect(t, cluster);
  const revision = await readRevision(direct);
  const changes = await new ChangeLog(direct).readUntil(revision);
  // The store starts at revision 1, and each write changes one key.
  assert.deepEqual(
    changes.map((change) => change.revision),
    Array.from({ length: revision - 1 }, (_none, index) => index + 2),
  );
  const violations = [...findViolations(history, changes), ...proxy.violations];
  assert.deepEqual(
    { porcupine: await checkWithPorcupine(history), violations },
    { porcupine: "Ok", violations: [] },
  );
  for (const watch of watches) assert.deepEqual(await watch.readUntil(revision), changes);
  assert.ok(unknown > 0, "no fault interrupted a write");
});
