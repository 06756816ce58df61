import { describe } from "node:test";
import { goTools } from "../../harness/go-tools.ts";
import { testBusyApplication, testLifecycle } from "./scenarios.ts";

const { skip } = await goTools("etcd", "etcdutl");

describe("the recipes on three etcd members", { skip }, () => {
  testBusyApplication(
    testLifecycle({ kind: "etcd", size: 3, shortTtl: 5, restores: ["offline", "bumped"] }),
  );
});
