import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { SignJWT } from "jose";
import { createNodeEnv } from "../base/env/node-env.ts";
import { openTokenSigner } from "./jwt.ts";

test("a token that another system has signed needs only etcd's claims", async () => {
  // Any file can be an HMAC secret.
  const privateKeyFile = fileURLToPath(import.meta.url);
  const settings = { signMethod: "HS256", privateKeyFile, publicKeyFile: "", ttlMs: 60_000 };
  const env = createNodeEnv({ logLevel: "error" });
  const signer = (await openTokenSigner({ kind: "jwt", ...settings }, env))!;
  const verify = async (claims: Record<string, unknown>) => {
    const token = new SignJWT(claims).setProtectedHeader({ alg: "HS256" });
    return signer.verify(await token.sign(readFileSync(privateKeyFile)));
  };
  assert.deepEqual(await verify({ username: "ann", revision: 2 ** 63 }), {
    caller: { kind: "client", user: "ann", authRevision: Number.MAX_SAFE_INTEGER },
    expiryMs: Infinity,
  });
  for (const claims of [
    { username: "ann", revision: 1, exp: 1 },
    { username: "root", revision: 0 },
    { username: "root", revision: 0.5 },
    { username: "", revision: 1 },
    { username: "ann" },
  ]) {
    assert.equal(await verify(claims), undefined, JSON.stringify(claims));
  }
});
