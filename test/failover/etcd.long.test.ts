// @exclusive An election, a login and a write must fit into the default timeout of five seconds.
/** Each situation gets one kind of auth and one topology. `SEED=1` rotates them. */
import { goTools } from "../harness/go-tools.ts";
import { SITUATIONS, testFailover } from "./matrix.ts";
import { rotate } from "./rotation.ts";

const { skip } = await goTools("etcd");

for (const [index, situation] of SITUATIONS.entries()) {
  const setup = rotate(index, Number(process.env["SEED"] ?? 0));
  // A lagging etcd member accepts a write, so only a login or a read before it reveals the lag.
  const auth = situation[0] === "lagging" ? "password" : setup.auth;
  testFailover(situation, auth, {
    kind: "etcd",
    topology: setup.topology,
    command: setup.command,
    skip,
  });
}
