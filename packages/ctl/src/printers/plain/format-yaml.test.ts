import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { parse } from "yaml";
import { isPrintableLine } from "../../io/escape.ts";
import { JsonText } from "./json-text.ts";
import { formatYaml } from "./format-yaml.ts";

const UNITS =
  "a|#|: |-|'|\"|\\| |\t|\n|\n|\r|\0|\u001b|\u007f|\u0085|\u00a0|\u200e|\u202e|\u2028|\ufeff|😀|a long run of words";

test("YAML has no control characters, and its names and values round-trip", async () => {
  const text = fc.string({ unit: fc.constantFrom(...UNITS.split("|")), maxLength: 8 });
  const property = fc.property(text, text, (name, value) => {
    const data = { [name]: [value], value };
    for (const given of [data, JsonText.parse(JSON.stringify(data))]) {
      const yaml = formatYaml({ given });
      assert.ok(yaml.split("\n").every(isPrintableLine));
      assert.deepEqual(parse(yaml), { given: data });
    }
  });
  await fc.assert(property, { numRuns: 300, seed: 1 });
});
