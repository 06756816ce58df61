/** Each situation gets one kind of auth and one topology. `SEED=1` rotates them. */
import { SITUATIONS } from "./matrix.ts";
import { compareClients } from "./matrix-clients.ts";
import { rotate } from "./rotation.ts";

for (const [index, situation] of SITUATIONS.entries()) {
  const { auth, topology } = rotate(index, Number(process.env["SEED"] ?? 0));
  compareClients(situation, auth, topology);
}
