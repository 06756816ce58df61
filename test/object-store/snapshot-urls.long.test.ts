/** kvorumctl's snapshot commands with `s3://` URLs. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, describe, test, type TestContext } from "node:test";
import { TestCa } from "../../packages/server/src/transport/tls/testing/test-ca.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { S3_SERVER_KINDS, S3Server } from "../harness/s3-server.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { PeerNetwork } from "../migration/peer-network.ts";

const etcd = await goTools("etcd");
/** Enough for a multipart upload. */
const MEGABYTES = 18;

async function startFilled(t: TestContext, kind: ServerKind): Promise<Cluster> {
  const cluster = await Cluster.start({ size: 1, kind });
  t.after(() => cluster.dispose());
  const client = cluster.clientOf(cluster.member(0));
  for (let i = 0; i < MEGABYTES; i++) await client.put(`k${i}`).value(randomBytes(1_000_000));
  return cluster;
}

async function listen(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

for (const s3Kind of S3_SERVER_KINDS) {
  const started = await S3Server.start(s3Kind);
  describe(s3Kind, { skip: started.skip }, () => {
    if (started.skip !== false) return;
    const { server } = started;
    after(() => server.kill());

    test("a prefix keeps the newest snapshots, and a survivor can save", async (t) => {
      const cluster = await Cluster.create({ size: 3 });
      const network = new PeerNetwork();
      t.after(() => {
        network.close();
        return cluster.dispose();
      });
      await network.attach(cluster);
      await cluster.startAll();
      const save = (name: string, ...flags: string[]) =>
        kvorumctl(cluster.endpoints).run(
          ["snapshot", "save", server.url(name), "-ojson", ...flags],
          {
            env: server.environment,
          },
        );
      const first = JSON.parse((await save("kept/", "--keep=1")).stdout);
      assert.deepEqual(JSON.parse((await save("kept/", "--keep=1")).stdout).deleted, [first.file]);
      const leader = await cluster.leader();
      const [survivor, other] = cluster.members.filter((member) => member !== leader);
      network.isolate(survivor!, BigInt((await cluster.statusOf(survivor!)).id));
      await kvorumctl(leader.endpoint).out("put", "k", "v");
      assert.equal((await save("newer.db")).code, 0);
      await Promise.all([leader.kill(), other!.kill()]);
      const [refused, saved] = await Promise.all([save("newer.db"), save("survivor.db")]);
      assert.match(refused.stderr, /holds newer data/);
      assert.equal(JSON.parse(saved.stdout).confirmed, false);
    });

    for (const kind of ["kvorum", "etcd"] as const) {
      const skip = kind === "etcd" && etcd.skip;
      test(`a snapshot of ${kind} is saved, inspected and restored`, { skip }, async (t) => {
        const cluster = await startFilled(t, kind);
        const ctl = kvorumctl(cluster.endpoints);
        const run = (args: string[], variables = {}) =>
          ctl.run(args, { env: { ...server.environment, ...variables } });
        const out = async (...args: string[]): Promise<string> => {
          const { code, stdout, stderr } = await run(args);
          assert.equal(code, 0, stderr);
          return stdout;
        };
        const [url, file] = [server.url(`${kind}/a.db`), join(cluster.dir, "a.db")];
        assert.match(await out("snapshot", "save", url), /^Snapshot saved at s3:/);
        await out("snapshot", "save", file);
        assert.equal(await out("hashkv", url), await out("hashkv", file));
        assert.match(await out("snapshot", "status", url), new RegExp(`, ${MEGABYTES + 1}, `));
        assert.equal(await out("diff", url, file), "");
        const dataDir = join(cluster.dir, "restored");
        const missing = await run([
          "snapshot",
          "restore",
          server.url("no.db"),
          "--data-dir",
          dataDir,
        ]);
        assert.deepEqual(
          [missing.code, missing.stderr, existsSync(dataDir)],
          [1, "Error: s3://backups/no.db does not exist; check the path\n", false],
        );
        await out("snapshot", "restore", url, "--data-dir", dataDir);
        assert.ok(existsSync(join(dataDir, "member")));

        const denied = await run(["snapshot", "save", url], { AWS_SECRET_ACCESS_KEY: "wrong" });
        assert.notEqual(denied.code, 0);
        assert.match(denied.stderr, /Error: cannot write .* rejected the credentials.*\n$/);
      });
    }
  });
}

test("credentials in a URL are rejected and not printed", async () => {
  for (const command of ["save", "status", "restore"]) {
    const args = ["snapshot", command, "s3://id:HUSH@bucket/a.db?endpoint=http://127.0.0.1:1"];
    const { code, stdout, stderr } = await kvorumctl("127.0.0.1:1").run(args);
    assert.notEqual(code, 0);
    assert.match(stderr, /must not contain credentials/);
    assert.doesNotMatch(stdout + stderr, /HUSH/);
  }
});

test("an interrupted save aborts its upload", async (t) => {
  const cluster = await startFilled(t, "kvorum");
  const methods: string[] = [];
  const address = await listen(
    t,
    createServer((request, response) => {
      if (methods.push(request.method!) === 1) child.kill("SIGINT");
      const body = "<Result><UploadId>u</UploadId></Result>";
      request.resume().on("end", () => response.writeHead(200, { etag: "1" }).end(body));
    }),
  );
  const [program = "", ...args] = kvorumctl(cluster.endpoints).command;
  args.push("snapshot", "save", `s3://b/a.db?endpoint=http://${address}`);
  const child = startCommand(program, [...args, `--endpoints=${cluster.endpoints}`], {
    env: minimalEnv({ AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" }),
  });
  assert.deepEqual(await once(child, "close"), [null, "SIGINT"]);
  assert.deepEqual(
    methods.filter((method) => method !== "PUT"),
    ["POST", "DELETE"],
  );
});

test("a role is assumed by web identity, and AWS_CA_BUNDLE is trusted", async (t) => {
  const directory = makeTempDir("role");
  const ca = new TestCa();
  const { cert, key } = ca.issue();
  const signatures: string[] = [];
  const address = await listen(
    t,
    createTlsServer({ cert, key }, (request, response) => {
      request.resume();
      if (request.method === "GET") {
        signatures.push(request.headers.authorization!);
        response.writeHead(404).end("<Error><Code>NoSuchKey</Code></Error>");
        return;
      }
      response.end(`<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
        <AccessKeyId>role-id</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
        <Expiration>2100-01-01T00:00:00Z</Expiration>
        </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`);
    }),
  );
  writeFileSync(join(directory, "token"), "identity");
  const status = async (variables: Record<string, string>): Promise<string> => {
    const env = {
      HOME: directory,
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_ENDPOINT_URL: `https://${address}`,
      ...variables,
    };
    return (await kvorumctl("127.0.0.1:1").run(["snapshot", "status", "s3://b/a"], { env })).stderr;
  };
  assert.match(await status({}), /^Error: .*no credentials found; set AWS_ACCESS_KEY_ID.*\n$/);
  const keys = { AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" };
  assert.match(await status(keys), /is not trusted .*set AWS_CA_BUNDLE/);
  const stderr = await status({
    AWS_CA_BUNDLE: ca.writeFile(directory),
    AWS_ROLE_ARN: "arn:aws:iam::123456789012:role/backup",
    AWS_WEB_IDENTITY_TOKEN_FILE: join(directory, "token"),
  });
  assert.match(stderr, /Error: s3:\/\/b\/a does not exist; check the path\n$/);
  assert.match(signatures.join(), /Credential=role-id\//);
  // Only the bundle suppresses the SDK's notice about Node.js releases.
  if (process.env["KVORUM_TEST_PROGRAMS"] !== undefined) assert.doesNotMatch(stderr, /Warning/);
});
