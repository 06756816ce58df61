import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { checkProxiedSnapshots } from "./proxied-snapshots.ts";

const { skip } = await goTools("etcd");

test("a snapshot of etcd through a balancing proxy is current", { skip }, (t) =>
  checkProxiedSnapshots(t, { kind: "etcd" }, false),
);
