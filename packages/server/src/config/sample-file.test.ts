import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import * as yaml from "yaml";
import { isFileSetting } from "./config-file.ts";
import { FLAGS } from "./flags/flags.ts";
import { parseConfig } from "./parse-config.ts";
import { sampleFile } from "./sample-file.ts";

const path = "deploy/kvorum.conf.yml";

function parse(text: string) {
  const result = parseConfig({
    argv: ["--config-file", path],
    env: {},
    versions: { etcd: "", kvorum: "", node: "", platform: "" },
    readFile: () => Buffer.from(text),
    loadYaml: () => yaml,
  });
  assert.equal(result.kind, "run", JSON.stringify(result.notices.at(-1)));
  const warnings = result.notices.filter(({ level }) => level !== "info").map(({ msg }) => msg);
  return { config: result.config, warnings };
}

test("the sample file matches the one generated from the flag tables", () => {
  const committed = readFileSync(join(import.meta.dirname, "../../../..", path), "utf8");
  assert.equal(committed, sampleFile(), `${path} is stale; run: pnpm generate`);
});

test("the sample file has every setting, and commented-out ones show their defaults", () => {
  const text = sampleFile();
  const allOn = text.replaceAll(/^#(?=[a-z])/gm, "");
  const keys = [...allOn.matchAll(/^([a-z][\w-]*): /gm)].map(([, key]) => key);
  const settings = [...FLAGS.values()].filter(isFileSetting).map(({ name }) => name);
  assert.deepEqual(keys.sort(), settings.sort());

  const asItIs = parse(text);
  assert.deepEqual(asItIs.warnings, []);
  const everything = parse(allOn);
  assert.deepEqual(everything.config, asItIs.config);
  assert.deepEqual(
    everything.warnings.filter((msg) => !/ (is|are) deprecated /.test(msg)),
    [],
  );
});
