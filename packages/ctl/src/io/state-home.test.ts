import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { getStateHome } from "./state-home.ts";

test("the state directory is never one named ~", () => {
  assert.equal(getStateHome({ XDG_STATE_HOME: "/s", HOME: "/h" }), "/s");
  assert.equal(getStateHome({ XDG_STATE_HOME: "~/s", HOME: "/h" }), join("/h/.local/state"));
  assert.equal(getStateHome({ XDG_STATE_HOME: "~/s" }), undefined);
});
