/** The global object of Node.js itself. It differs from `globalThis` in a test runner's sandbox. */
export const mainRealm = process
  .getBuiltinModule("node:vm")
  .runInThisContext("globalThis") as typeof globalThis;
