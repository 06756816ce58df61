/** Every command that reads a backup takes the same sources, and refuses the others with the same line. */
import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { createEncryptor } from "../../packages/server/src/base/age/age.ts";
import {
  fail,
  KEYS,
  mock,
} from "../../packages/server/src/base/object-store/s3/testing/mock-s3.ts";
import { startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { TEST_KEY } from "./test-key.ts";

const home = makeTempDir("sources");
const at = (...names: string[]): string => join(home, ...names);
const flags = { "backup-to": pathToFileURL(at("archive")).href };
const cluster = await startCluster({ after }, { size: 1, flags });
const ctl = kvorumctl(cluster.endpoints);
for (const value of ["old", "new"]) {
  await ctl.out("put", "key", value);
  await ctl.out("snapshot", "save", at("saved files/"));
}
await ctl.out("backup", "now");
const [older = "", newest = ""] = fs.readdirSync(at("saved files")).toSorted();
const good = fs.readFileSync(at("saved files", newest));
const encryptor = await createEncryptor([TEST_KEY.recipient]);
for (const [name, content] of Object.entries({
  key: TEST_KEY.identity,
  "good.db": good,
  "good.age": await encryptor.encrypt(gzipSync(good)),
  "good.bz2": "BZh9",
  "etcd/member/snap/db": good.subarray(0, -32),
  [`two/${newest}`]: good,
  [`two/${older.replace(/-\w+-/, "-abc-")}`]: good,
  [`half/${older}`]: fs.readFileSync(at("saved files", older)),
  [`half/${newest}`]: good.subarray(0, good.length / 2),
  "empty/.keep": "",
})) {
  fs.mkdirSync(at(name, ".."), { recursive: true });
  fs.writeFileSync(at(name), content);
}

/** Serves the home directory as a bucket, and resolves to the variables that reach it. */
async function serveBucket(t: TestContext): Promise<NodeJS.ProcessEnv> {
  const { endpoint, files } = await mock(t, (request, response) => {
    const { pathname, searchParams: query } = new URL(request.url!, "http://localhost");
    const isFile = (key: string) => fs.statSync(at(key), { throwIfNoEntry: false })?.isFile();
    if (!query.has("list-type")) {
      const key = decodeURIComponent(pathname).replace("/bucket/", "");
      return isFile(key)
        ? response.end(fs.readFileSync(at(key)))
        : fail(response, 404, "NoSuchKey");
    }
    const prefix = query.get("prefix")!;
    const options = { recursive: !query.has("delimiter"), encoding: "utf8" } as const;
    const names = fs.existsSync(at(prefix)) ? fs.readdirSync(at(prefix), options) : [];
    const entries = names.toSorted().map((name) => {
      const key = prefix + name;
      if (isFile(key))
        return `<Contents><Key>${key}</Key><Size>${fs.statSync(at(key)).size}</Size></Contents>`;
      return options.recursive ? "" : `<CommonPrefixes><Prefix>${key}/</Prefix></CommonPrefixes>`;
    });
    return response.end(`<ListBucketResult>${entries.join("")}</ListBucketResult>`);
  });
  return { ...KEYS, ...files, AWS_ENDPOINT_URL: endpoint };
}

/** SOURCE stands for the source, and the pattern shows that the newest data was read. */
const COMMANDS: Readonly<Record<string, readonly [line: string, success: RegExp]>> = {
  init: [
    "$kvorum init --restore SOURCE --identity key --name m --advertise-address 127.0.0.1 --client-port $client --peer-port $peer --data-dir $new/data --config-file $new/conf.yml --contexts-file $new/contexts",
    /revision 3\b/,
  ],
  dev: ["$kvorum dev --restore SOURCE --identity key --verify -w json", /"revision":3,/],
  daemon: [
    "$kvorum --initial-restore-from SOURCE --initial-restore-identity-file key --auto-join --name m --data-dir $new --initial-cluster m=http://127.0.0.1:$peer --listen-peer-urls http://127.0.0.1:$peer --listen-client-urls http://127.0.0.1:$client",
    /"restored the backup".*"revision":3\b/,
  ],
  "snapshot restore": [
    "$ctl snapshot restore SOURCE --identity key --data-dir $new",
    /"latest-revision":"3"/,
  ],
  "snapshot restore --live": [
    "$ctl snapshot restore SOURCE --identity key --live --dry-run",
    /revision 3 of/,
  ],
  "snapshot status": ["$ctl snapshot status SOURCE --identity key", /^\w+, 3, /m],
  "backup restore": [
    "$ctl backup restore --from SOURCE --identity key --data-dir $new",
    /"latest-revision":"3"/,
  ],
  "backup restore --live": [
    "$ctl backup restore --from SOURCE --identity key --live --dry-run",
    /revision 3 of/,
  ],
  "backup verify": ["$ctl backup verify --from SOURCE --identity key", /passed.* revision 3,/],
  hashkv: ["$ctl hashkv SOURCE --identity key", /^\d+, 3, /m],
  diff: ["$ctl diff good.db SOURCE --identity key", /^/],
  get: ["$ctl get key --snapshot SOURCE --identity key", /^new$/m],
};

interface Source {
  /** The output names this file. */
  readonly chosen?: string;
  readonly error?: string;
  /** Every command runs with such a source. The others take turns, which keeps the suite short. */
  readonly isForAll?: boolean;
  readonly commands?: readonly string[];
}

const SOURCES: Readonly<Record<string, Source>> = {
  "good.db": {},
  "good.age": {},
  "'~/saved files'": { chosen: newest, isForAll: true },
  archive: { isForAll: true },
  "file://$HOME/archive": {},
  "s3://bucket/archive": {},
  "s3://bucket/good.age": {},
  "s3://bucket/saved%20files": { chosen: newest },
  "- < <(cat good.age)": {},
  "<(cat good.db)": {},
  half: { error: `half/${newest} is truncated or corrupt; use another backup`, isForAll: true },
  two: { error: "two holds snapshots of more than one cluster, such as" },
  empty: { error: "empty holds no backups; name a snapshot," },
  etcd: { error: "etcd is the data directory of a member, not a backup; start the member on it," },
  "good.bz2": { error: "good.bz2 is compressed with bzip2; decompress it first: bunzip2 good.bz2" },
  key: { error: "key is not a snapshot; specify a file written by" },
  "- </dev/null": {
    error: "stdin is empty; check the command that wrote it, or use another backup",
  },
  "s3://bucket/missing": { error: "s3://bucket/missing does not exist; check the path" },
  // The commands of etcdutl treat these two as it does.
  missing: {
    error: "missing does not exist; check the path",
    commands: ["init", "snapshot restore --live", "backup restore", "get"],
  },
  "etcd/member/snap/db": {
    error: "etcd/member/snap/db has no digest, so it is truncated; use another backup, or for",
    commands: ["init", "daemon", "snapshot restore --live", "backup verify"],
  },
};

let runs = 0;

/** A member keeps running, so it is stopped once it has logged the result of its restore. */
async function run(line: string, variables: NodeJS.ProcessEnv = {}) {
  const [client, peer] = (await freePorts(2)).map(String);
  const env = minimalEnv({
    ...variables,
    HOME: home,
    ETCDCTL_ENDPOINTS: cluster.endpoints,
    kvorum: launcher("kvorum").join(" "),
    ctl: launcher("kvorumctl").join(" "),
    new: at(`new${runs++}`),
    client,
    peer,
  });
  const child = startCommand("bash", ["--norc", "-c", `exec ${line}`], { cwd: home, env });
  let output = "";
  let isStopped = false;
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on("data", (chunk: Buffer) => {
      output += String(chunk);
      isStopped ||=
        /(restored the backup|cannot bootstrap the cluster).*\n/.test(output) && child.kill();
    });
  }
  await once(child, "close");
  const hasFailed = isStopped ? output.includes("cannot bootstrap") : child.exitCode !== 0;
  return { output, hasFailed };
}

test("commands and sources", { concurrency: 3, timeout: 900_000 }, async (t) => {
  const bucket = await serveBucket(t);
  const all = Object.keys(COMMANDS);
  const cells = Object.entries(SOURCES).flatMap(([source, expected], row) => {
    const { chosen = "", error, isForAll, commands } = expected;
    // The first three commands are the daemon's, and the others are kvorumctl's.
    const inTurn = [all[row % 3]!, all[3 + (row % (all.length - 3))]!];
    return (commands ?? (isForAll ? all : inTurn)).map((name) =>
      t.test(`${name} ${source}`, async () => {
        const [line, success] = COMMANDS[name]!;
        const { output, hasFailed } = await run(
          line.replace("SOURCE", () => source),
          bucket,
        );
        assert.equal(hasFailed, error !== undefined, output);
        assert.ok(output.includes(error ?? chosen), output);
        if (!hasFailed) assert.match(output, success);
      }),
    );
  });
  await Promise.all(cells);
});

test("a snapshot has no point to select", async () => {
  for (const name of ["dev", "backup restore"]) {
    const { output } = await run(COMMANDS[name]![0].replace("SOURCE", "good.db --to 2"));
    assert.match(output, /^Error: good.db is a snapshot file, which holds one point.*; omit --to,/);
  }
  assert.match((await run("$ctl backup list --from good.db")).output, /has no timelines/);
});

test("init warns that etcd's database file may lack writes", async () => {
  const source = "etcd/member/snap/db --skip-hash-check";
  const { output, hasFailed } = await run(COMMANDS["init"]![0].replace("SOURCE", source));
  assert.equal(hasFailed, false, output);
  assert.match(output, /recent writes may be missing/);
});

test("members that resolve a directory to different files do not form one cluster", async () => {
  const restore = async (source: string): Promise<string | undefined> => {
    const members = "a=http://127.0.0.1:1,default=http://localhost:2380";
    const { output } = await run(
      `$ctl snapshot restore ${source} --data-dir $new --initial-cluster ${members}`,
    );
    assert.match(output, /restore the other members from the same file/);
    return /"cluster-id":"(\w+)"/.exec(output)![1];
  };
  fs.cpSync(at("half", older), at("stale", older));
  assert.notEqual(await restore("stale"), await restore("'saved files'"));
  assert.equal(await restore("archive"), await restore("archive"));
});

test("a live restore refuses another cluster's archive, and its snapshot under backup restore", async (t) => {
  const other = await startCluster(t, { size: 1 });
  await kvorumctl(other.endpoints).out("put", "own", "1");
  for (const line of ["snapshot restore archive", "backup restore --from good.db"]) {
    const { output } = await run(
      `env ETCDCTL_ENDPOINTS=${other.endpoints} $ctl ${line} --live --yes`,
    );
    assert.match(output, /another cluster.*nothing was changed.*--allow-other-cluster/);
  }
});
