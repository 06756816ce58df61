import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { compareJsonBodies } from "./json-bodies.ts";

const { skip } = await goTools("etcd");

describe("JSON requests", { skip }, () => {
  test("etcd and Kvorum return the same responses and error messages", async () => {
    assert.deepEqual(await compareJsonBodies(1, 250), []);
  });
});
