import assert from "node:assert/strict";
import { test } from "node:test";
import type { Invoker } from "../failover/invoker.ts";
import { AuthClient } from "./auth-client.ts";

test("a change to the empty password sends one that nobody knows", async () => {
  const sent: string[] = [];
  const unary = async (_method: unknown, { password }: { password: string }): Promise<void> =>
    void sent.push(password);
  const auth = new AuthClient({ unary } as unknown as Invoker);
  for (const password of ["", "", "chosen"]) await auth.userChangePassword("ann", password);
  assert.ok(sent[0]!.length >= 32 && sent[0] !== sent[1]);
  assert.equal(sent[2], "chosen");
});
