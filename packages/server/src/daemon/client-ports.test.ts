import assert from "node:assert/strict";
import { test } from "node:test";
import { DIAGNOSIS_PATH, STARTUP_DISK_FULL } from "@kvorum/proto";
import { ClientPorts } from "./client-ports.ts";

test("a member that a full disk keeps from opening its data says so when asked for the diagnosis", async (t) => {
  const ports = new ClientPorts(() => true);
  t.after(() => ports.close());
  const { port } = await ports.listen({ url: "", hostname: "127.0.0.1", port: 0, socketPath: "" });
  const signal = AbortSignal.timeout(30_000);
  const response = await fetch(`http://127.0.0.1:${port}${DIAGNOSIS_PATH}`, { signal });
  assert.deepEqual([response.status, await response.text()], [503, STARTUP_DISK_FULL]);
});
