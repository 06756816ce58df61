import assert from "node:assert/strict";
import { test } from "node:test";
import { Choice } from "./select-list.ts";

function choiceOf(staysFirst: boolean): Choice<string> {
  const choice = new Choice<string>({ nameOf: String, cells: (text) => [{ text }], staysFirst });
  choice.items = ["b", "c"];
  return choice;
}

test("the chosen row is followed when others come before it", () => {
  const choice = choiceOf(false);
  choice.items = ["a", "b", "c"];
  assert.equal(choice.chosen, "b");
});

test("where the newest comes first, the first row stays chosen until somebody moves", () => {
  const choice = choiceOf(true);
  choice.items = ["a", "b", "c"];
  assert.equal(choice.chosen, "a");
  choice.onKey("down");
  choice.items = ["0", "a", "b", "c"];
  assert.equal(choice.chosen, "b");
});
