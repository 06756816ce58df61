// @exclusive An election, a login and a write must fit into the default timeout of five seconds.
/** Each situation gets one kind of auth, one engine and one topology. `SEED=1` rotates them. */
import { skipWithoutRocks } from "../../packages/server/src/store/storage/testing/rocks-available.ts";
import { testEngine } from "../harness/server-kind.ts";
import { SITUATIONS, testFailover } from "./matrix.ts";
import { rotate } from "./rotation.ts";

for (const [index, situation] of SITUATIONS.entries()) {
  const setup = rotate(index, Number(process.env["SEED"] ?? 0));
  const engine = testEngine() ?? setup.engine;
  testFailover(situation, setup.auth, {
    engine,
    topology: setup.topology,
    command: setup.command,
    skip: engine === "rocksdb" && skipWithoutRocks(),
  });
}
