import assert from "node:assert/strict";
import { test } from "node:test";
import { checkRangeWords } from "./range-mistake.ts";

const words = (text: string): string[] => text.split(" ");

test("a flag, an operator or a comment is no range end", () => {
  const flags = words(
    "–prefix —prefix −−prefix －－prefix –y - --prefix prefix PREFIX prefx perfix prefix=true from_key dryrun range true false endpoints=h:1 â€“prefix [--prefix] z--dry-run z\u00a0--yes",
  );
  const pasted = [
    " ",
    " --prefix",
    ...words("\u00a0 \u00a0--prefix \u200b-y “--prefix” ‘z’ \r z\r …"),
  ];
  const syntax = words("| || |cat && & ; ； z; > 2>&1 <f \\ $END `x` # #note //note (note)");
  for (const key of ["/app/", "app", ""]) {
    for (const end of [...flags, ...pasted, ...syntax]) {
      assert.throws(() => checkRangeWords(key, end), /--range/, `${key} ${end}`);
    }
  }
});

test("such a word is no start of a range either", () => {
  for (const key of words("–prefix --prefix prefix /a;del /a&&get /a\u00a0-w “my")) {
    assert.throws(() => checkRangeWords(key, "zoo"), /--range/, key);
  }
});

test("real ranges pass", () => {
  const ranges =
    "a z,/a/ /a0,/ ~,a {,0 :,user: user;,#a #z,# z,-a -z,a;1 a;9,/q?a&b /r,a;b c,apple user,key kez,prefix prefiy,prefix1 prefix9,/a /prefix,range1 range2,a \udcff,a \uffff,é 日本,2026-01 2027-01,/a–b /a–c,$SYS/a $SYS/b,a \0,a ";
  for (const [key = "", end = ""] of ranges.split(",").map(words)) {
    assert.doesNotThrow(() => checkRangeWords(key, end), `${key} ${end}`);
  }
});

test("the error omits the value of a mistyped flag", () => {
  assert.throws(() => checkRangeWords("/a", "–user=root:secret"), /"–user=\.\.\." looks/);
});
