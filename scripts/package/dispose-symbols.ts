/** Node.js 20 and 22 define the symbols of `await using` only in the main realm, so jsdom and Vitest's vm pools lack them. */
import { mainRealm } from "./main-realm.ts";

for (const name of ["dispose", "asyncDispose"] as const) {
  if (!(name in Symbol)) Object.assign(Symbol, { [name]: mainRealm.Symbol[name] });
}
