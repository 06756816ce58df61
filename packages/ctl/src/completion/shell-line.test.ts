import assert from "node:assert/strict";
import { test } from "node:test";
import { bashReply, splitLine } from "./shell-line.ts";

const BREAKS = " \t\n\"'@><=;|&(:";

test("splitLine removes quotes and expands nothing", () => {
  const cases: readonly (readonly [string, readonly string[]])[] = [
    ["a  b ", ["a", "b", ""]],
    [String.raw`a\ b 'c\ d' "e\"\f" '' g`, ["a b", "c\\ d", 'e"\\f', "", "g"]],
    [String.raw`$'it\'s' a"b c"'d e`, ["it's", "ab cd e"]],
    ['$HOME `id` "$(id -u)', ["$HOME", "`id`", "$(id -u)"]],
    ["a \\\n b\\", ["a", "b"]],
    ["日\\本 \\😀", ["日本", "😀"]],
  ];
  for (const [line, words] of cases) assert.deepEqual(splitLine(line).words, words, line);
});

test("a reply replaces what follows the open quote or the last word break", () => {
  const cases: readonly (readonly [string, string, string])[] = [
    ["/my\\ d", "/my dir/$日", "/my\\ dir/\\$日"],
    ["/a:b=c", "/a:b=c d", "c\\ d"],
    ["/a\\:b", "/a:bc", "/a:bc"],
    ["'/a:b'c", "/a:bcd", "/a:bcd"],
    ["me@h", "me@host", "@host"],
    ['--user="a:', "--user=a:$b!c", 'a:\\$b"\\!"c'],
    ["'it", "it's", "it'\\''s"],
    ['"a', 'a"', 'a\\""'],
  ];
  for (const [typed, candidate, reply] of cases) {
    assert.equal(bashReply(candidate, splitLine(`x:y ${typed}`, BREAKS)), reply, typed);
  }
});
