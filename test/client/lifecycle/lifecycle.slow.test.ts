import { describe } from "node:test";
import { serverKind } from "../../harness/server-kind.ts";
import { testLifecycle } from "./scenarios.ts";

describe("the recipes on one member", () => {
  testLifecycle({ kind: serverKind(), size: 1, shortTtl: 3, restores: ["offline"] });
});
