import { goTools } from "../harness/go-tools.ts";
import { SITUATIONS, testFailover } from "./matrix.ts";
import { AUTH_KINDS } from "./scene.ts";

const { skip } = await goTools("etcd");

for (const [index, situation] of SITUATIONS.entries()) {
  // A lagging etcd member accepts a write, so only a login or a read before it reveals the lag.
  const auth = situation[0] === "lagging" ? "password" : AUTH_KINDS[index % AUTH_KINDS.length]!;
  testFailover(situation, auth, { kind: "etcd", skip });
}
