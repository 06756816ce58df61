// @minutes 40
import { SITUATIONS, testFailover } from "./matrix.ts";
import { AUTH_KINDS } from "./scene.ts";

for (const auth of AUTH_KINDS) {
  for (const situation of SITUATIONS) testFailover(situation, auth);
}
