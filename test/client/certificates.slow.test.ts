import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { type ClientOptions, createClient, type TlsCertificates } from "@kvorum/client";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runExample } from "../harness/code-examples.ts";
import { waitFor } from "../harness/wait-for.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { connect } from "./connect.ts";
import { countClosed, startMutualTls } from "./mutual-tls.ts";

const { cluster, ca, caFile } = await startMutualTls({ after }, { size: 1 });
const pair = ca.issue({ commonName: "root" });

test("invalid options get one line that quotes no key", () => {
  const cases: [object, RegExp][] = [
    [{ endpoints: [undefined] }, /^endpoints must be an array/],
    [{ authToken: "token" }, /^authToken must be a function/],
    [{ tls: caFile }, /^tls must be an object/],
    [{ tls: { ca: caFile } }, /^tls.ca takes PEM, not a path; use tls.caFile$/],
    [{ tls: { ca: Promise.resolve(ca.cert) } }, /^tls.ca must be PEM/],
    [
      { tls: { ca: ca.cert.replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE") } },
      /^tls.ca is in OpenSSL's TRUSTED format; convert it with openssl x509$/,
    ],
    [{ tls: { keyFile: btoa(pair.key) } }, /^cannot read tls.keyFile: [A-Z]+$/],
    [{ tls: { caFile: `${caFile}.missing` } }, /^cannot read tls.caFile: ENOENT.*missing'$/],
    [{ tls: { keyFile: pair.key } }, /^tls.keyFile takes a path; pass PEM as tls.key$/],
    [{ tls: { cert: pair.cert } }, /set tls.key or tls.keyFile$/],
    [
      { tls: { cert: pair.key, key: pair.cert } },
      /^tls.cert contains no valid certificate in PEM format$/,
    ],
    [
      { tls: { ...pair, key: ca.key } },
      /^the key in tls.key does not match the certificate in tls.cert$/,
    ],
    [{ tls: { caFile, reloadIntervalMs: 0 } }, /must be positive$/],
  ];
  for (const [options, message] of cases) {
    assert.throws(() => createClient({ endpoints: ["127.0.0.1:1"], ...options }), { message });
  }
});

test("a client follows its files, and keeps the last valid pair", async (t) => {
  const files = ca.issueFiles(makeTempDir("client"), "app", { commonName: "stranger" });
  const warnings: string[] = [];
  const log: ClientOptions["log"] = (_, text, { error = "" }) => warnings.push(`${text} ${error}`);
  const client = connect(t, cluster, { tls: { caFile, ...files, reloadIntervalMs: 20 }, log });
  const write = ({ cert, key }: typeof pair): void => {
    writeFileSync(files.certFile, cert);
    writeFileSync(files.keyFile, key);
  };
  await assert.rejects(client.kv.put({ key: "k" }), /permission denied/);
  write(pair);
  await waitFor(() => client.kv.put({ key: "k" }), "the new user");

  const watcher = client.watch({ key: "k" });
  await watcher.next();
  const next = watcher.next();
  const closed = countClosed(t);
  const steps: [() => void, string][] = [
    [() => write({ ...pair, cert: ca.issue().cert }), "does not match"],
    [() => write({ ...pair, key: pair.key.slice(0, 80) }), "no valid unencrypted private key"],
    [() => write({ ...pair, cert: pair.cert + ca.cert.slice(0, 80) }), "truncated"],
    [() => rmSync(files.keyFile), "ENOENT"],
    [() => write(ca.issue({ days: 0.5 })), "valid only from"],
    [() => write(new TestCa("other").issue()), "failed to connect with the new"],
  ];
  for (const [change, warning] of steps) {
    change();
    await waitFor(() => warnings.some((text) => text.includes(warning)), warning);
    await client.kv.get("k");
  }
  assert.equal(closed(), 0);
  write(ca.issue({ commonName: "root" }));
  await waitFor(closed, "the watch to leave the old connection");
  await client.kv.put({ key: "k" });
  assert.equal((await next).value?.events.length, 1);
});

test("reloads and a renewal that cannot finish do not keep the process alive", async (t) => {
  t.after(() => cluster.member(0).resume());
  const { code, stderr } = await runExample(`
    import { subscribe } from "node:diagnostics_channel";
    import { createClient } from "@kvorum/client";
    const { ca, pairs } = ${JSON.stringify({ ca: ca.cert, pairs: [pair, ca.issue()] })};
    const tls = { ca, getCertificates: () => pairs[0], reloadIntervalMs: 20 };
    await createClient({ endpoints: ["${cluster.endpoints}"], tls }).kv.get("k");
    process.kill(${cluster.member(0).pid}, "SIGSTOP");
    pairs.shift();
    const timer = setInterval(() => {}, 1000);
    subscribe("net.client.socket", () => clearInterval(timer));`);
  assert.equal(code, 0, stderr);
});

test("a call waits for the callback, and reports its failure", async (t) => {
  let result: TlsCertificates | undefined = undefined;
  const getCertificates = () => result ?? Promise.reject(new Error("the vault is sealed"));
  const client = connect(t, cluster, { tls: { ca: ca.cert, getCertificates } });
  await assert.rejects(client.kv.get("k", { timeoutMs: 300 }), ({ cause }: Error) =>
    String(cause).includes("cannot load the certificates: the vault is sealed"),
  );
  result = pair;
  await client.kv.put({ key: "k" });
});

test("kvorumctl says how to convert a CA in OpenSSL's TRUSTED format", async () => {
  const path = `${makeTempDir("trusted")}/ca.pem`;
  writeFileSync(path, ca.cert.replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE"));
  const [program, ...base] = launcher("kvorumctl");
  const args = ["--endpoints=https://127.0.0.1:1", `--cacert=${path}`, "get", "a"];
  const { stderr } = await runCommand(program!, [...base, ...args]);
  assert.match(stderr, /ca.pem is in OpenSSL's TRUSTED format; convert it: openssl x509 -in /);
});
