import { describe } from "node:test";
import { testBusyApplication, testLifecycle } from "./scenarios.ts";

describe("the recipes on three members with mTLS and authentication", () => {
  const restores = ["offline", "bumped", "live"] as const;
  testBusyApplication(
    testLifecycle({ kind: "kvorum", size: 3, isSecure: true, shortTtl: 5, restores }),
  );
});
