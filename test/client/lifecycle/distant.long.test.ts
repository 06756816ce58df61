import { describe } from "node:test";
import { testLifecycle } from "./scenarios.ts";

describe("the recipes behind TCP proxies, at a round trip of 300 ms", () => {
  testLifecycle({ kind: "kvorum", size: 3, roundTripMs: 300, shortTtl: 6, restores: ["offline"] });
});
