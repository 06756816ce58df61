import assert from "node:assert/strict";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { gunzipSync } from "node:zlib";
import type { LogRotation } from "../../config/log-rotation.ts";
import { JsonLog } from "../../env/json-log.ts";
import { LogBackups } from "./log-backups.ts";
import { LogFile } from "./log-file.ts";

const root = mkdtempSync(join(tmpdir(), "kvorum-log-"));
after(() => rmSync(root, { recursive: true, force: true }));

const NOON = Date.UTC(2026, 0, 2, 12);
const DAY_MS = 86_400_000;
const ROTATION: LogRotation = {
  bytesMax: 10,
  ageMsMax: Infinity,
  backupsMax: Infinity,
  usesLocalTime: false,
  compress: false,
};

let folders = 0;

/** Creates a directory and a clock that is fixed at noon. */
function fixture(more: Partial<LogRotation> = {}) {
  const folder = join(root, String(folders++));
  mkdirSync(folder);
  const troubles: string[] = [];
  const clock = { wallMs: () => NOON };
  const write = (line: string): void => {
    troubles.push((JSON.parse(line) as { msg: string }).msg);
  };
  const world = { clock, trouble: new JsonLog({ clock, level: "warn", write }) };
  const path = join(folder, "a.log");
  const rotation = { ...ROTATION, ...more };
  const put = (name: string, text = name): void => writeFileSync(join(folder, name), text);
  const read = (name: string): string => readFileSync(join(folder, name), "utf8");
  return { folder, path, put, read, rotation, troubles, world, names: () => readdirSync(folder) };
}

test("a full file is rotated at a line boundary, and no line is lost", () => {
  const { names, path, put, read, rotation, troubles, world } = fixture();
  put("a.log", "before\n");
  chmodSync(path, 0o640);
  const file = new LogFile({ path, rotation }, world);
  for (const line of ["one\n", "two\n", "three\n", "longer than any file\n", "four\n"]) {
    file.write(line);
  }
  const aside = ["000", "001", "002", "003"].map((ms) => `a-2026-01-02T12-00-00.${ms}.log`);
  assert.deepEqual(names(), [...aside, "a.log"]);
  assert.deepEqual([...aside, "a.log"].map(read), [
    "before\n",
    "one\ntwo\n",
    "three\n",
    "longer than any file\n",
    "four\n",
  ]);
  assert.equal(statSync(path).mode & 0o777, 0o640);
  assert.deepEqual(troubles, []);
});

test("a file that cannot be renamed keeps growing, and rotation is retried later", () => {
  const { folder, path, read, rotation, troubles, world } = fixture();
  const file = new LogFile({ path, rotation }, world);
  file.write("one\n");
  rmSync(folder, { recursive: true });
  file.write("too big\n");
  file.write("a\n");
  assert.deepEqual(troubles, ["cannot begin a new log file; the old one continues to grow"]);
  mkdirSync(folder);
  file.write("new\n");
  assert.equal(read("a.log"), "new\n");
});

test("the newest rotated files are retained and compressed, and unrelated files are left alone", async () => {
  const { names, path, put, folder, rotation, troubles, world } = fixture({
    backupsMax: 2,
    compress: true,
  });
  const others = ["a-2026.log", "b-2026-01-01T00-00-00.000.log", "a-2026-01-01T00-00-00.000.txt"];
  for (const name of others) put(name);
  put("a-2026-01-01T00-00-00.000.log");
  put("a-2026-01-01T00-00-00.001.log.gz", "half done");
  put("a-2026-01-01T00-00-00.001.log", "one\ntwo\n");
  put("a-2026-01-01T00-00-00.002.log.gz", "done");
  await new LogBackups(path, rotation, world).tidy();
  const kept = ["a-2026-01-01T00-00-00.001.log.gz", "a-2026-01-01T00-00-00.002.log.gz"];
  assert.deepEqual(names(), [...others, ...kept].sort());
  assert.equal(String(gunzipSync(readFileSync(join(folder, kept[0]!)))), "one\ntwo\n");
  assert.deepEqual(troubles, []);
});

test("rotated files are deleted based on the timestamp in their names", async () => {
  const { names, path, put, rotation, world } = fixture({ ageMsMax: DAY_MS });
  put("a-2026-01-01T11-59-59.999.log");
  put("a-2026-01-01T12-00-00.000.log");
  await new LogBackups(path, rotation, world).tidy();
  assert.deepEqual(names(), ["a-2026-01-01T12-00-00.000.log"]);
});

test("a call during a running cleanup triggers another pass", async () => {
  const { names, path, put, rotation, world } = fixture({ backupsMax: 1 });
  const backups = new LogBackups(path, rotation, world);
  put("a-2026-01-01T00-00-00.000.log");
  const first = backups.tidy();
  put("a-2026-01-01T00-00-00.001.log");
  await backups.tidy();
  await first;
  assert.deepEqual(names(), ["a-2026-01-01T00-00-00.001.log"]);
});
