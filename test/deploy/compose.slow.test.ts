import assert from "node:assert/strict";
import { test } from "node:test";
import { readServices } from "./compose.ts";
import { commandLine } from "./containers.ts";
import { imageSettings } from "./dockerfile.ts";

test("the container model merges entrypoint and command as Docker Engine does", () => {
  const image = { entrypoint: ["program"], command: ["default"] };
  assert.deepEqual(commandLine(image, {}), ["program", "default"]);
  assert.deepEqual(commandLine(image, { command: [] }), ["program", "default"]);
  assert.deepEqual(commandLine(image, { command: ["own"] }), ["program", "own"]);
  assert.deepEqual(commandLine(image, { entrypoint: ["other"] }), ["other"]);
  assert.deepEqual(commandLine(image, { entrypoint: [] }), ["default"]);
});

test("Compose services get no flags, which would conflict with their environment variables", () => {
  const lines = [...readServices().values()].map((service) =>
    commandLine(imageSettings(), service),
  );
  assert.deepEqual(lines, [["kvorum"], ["kvorum"], ["kvorum"]]);
});
