import assert from "node:assert/strict";
import { test } from "node:test";
import type { FlagSpec } from "./command-spec.ts";
import { scanArguments, toFlagValues } from "./scan-arguments.ts";

const FLAGS: readonly FlagSpec[] = [
  { name: "all", shorthand: "a", kind: "bool", usage: "" },
  { name: "bare", shorthand: "b", kind: "bool", usage: "" },
  { name: "format", shorthand: "f", kind: "string", usage: "" },
  { name: "limit", kind: "int", usage: "" },
  { name: "wait", kind: "duration", usage: "" },
  { name: "list", kind: "strings", default: ["x"], usage: "" },
];

const parseFlags = (...args: string[]): unknown[] =>
  scanArguments(FLAGS, args).given.map(({ flag, value }) => [flag.name, value]);

test("a value may follow its flag or an equals sign", () => {
  assert.deepEqual(parseFlags("--limit", "5", "--limit=0x10"), [
    ["limit", 5],
    ["limit", 16],
  ]);
  assert.deepEqual(parseFlags("-f", "x", "-fy", "-f=z", "-f="), [
    ["format", "x"],
    ["format", "y"],
    ["format", "z"],
    ["format", "="],
  ]);
});

test("a flag takes the next argument, even one that looks like a flag", () => {
  assert.deepEqual(parseFlags("--format", "--all"), [["format", "--all"]]);
  assert.deepEqual(parseFlags("--format", "--"), [["format", "--"]]);
});

test("a boolean never takes the next argument", () => {
  const scanned = scanArguments(FLAGS, ["--all", "true", "--bare=false"]);
  assert.deepEqual(scanned.args, ["true"]);
  assert.deepEqual(parseFlags("--all", "--bare=false"), [
    ["all", true],
    ["bare", false],
  ]);
});

test("boolean shorthands can be grouped", () => {
  assert.deepEqual(parseFlags("-abfx"), [
    ["all", true],
    ["bare", true],
    ["format", "x"],
  ]);
});

test("a single dash and everything after -- are positional arguments", () => {
  const scanned = scanArguments(FLAGS, ["k", "-", "--", "--all", "--"]);
  assert.deepEqual(scanned.args, ["k", "-", "--all", "--"]);
  assert.equal(scanned.dashIndex, 2);
});

const usageErrors: readonly (readonly [readonly string[], string])[] = [
  [["--nosuch=1"], "unknown flag: --nosuch"],
  [["--limit"], "flag needs an argument: --limit"],
  [["--=x"], "bad flag syntax: --=x"],
  [["---x"], "bad flag syntax: ---x"],
  [["---"], "bad flag syntax: ---"],
  [["--no-all"], "unknown flag: --no-all"],
  [["--format.x=1"], "unknown flag: --format.x"],
  [["--all\n"], "unknown flag: --all\n"],
  [["--f=x"], "unknown flag: --f"],
  [["--_=x"], "unknown flag: --_"],
  [["--__proto__=x"], "unknown flag: --__proto__"],
  [["--constructor"], "unknown flag: --constructor"],
  [["-5"], "unknown shorthand flag: '5' in -5"],
  [["-a="], "unknown shorthand flag: '=' in -="],
  [["-abz"], "unknown shorthand flag: 'z' in -z"],
  [["-af"], "flag needs an argument: 'f' in -f"],
  [
    ["--limit=x"],
    'invalid argument "x" for "--limit" flag: strconv.ParseInt: parsing "x": invalid syntax',
  ],
  [
    ["-a=maybe"],
    'invalid argument "maybe" for "-a, --all" flag: strconv.ParseBool: parsing "maybe": invalid syntax',
  ],
  [["--wait=5"], 'invalid argument "5" for "--wait" flag: time: missing unit in duration "5"'],
];

for (const [args, error] of usageErrors) {
  test(`usage error: ${JSON.stringify(args)}`, () => {
    assert.equal(scanArguments(FLAGS, args).error, error);
  });
}

test("a list flag replaces its default, and appends when repeated", () => {
  const scanned = scanArguments(FLAGS, ["--list=a,b", '--list="c,d"']);
  assert.deepEqual(toFlagValues(FLAGS, scanned).strings("list"), ["a", "b", "c,d"]);
  assert.deepEqual(toFlagValues(FLAGS, scanArguments(FLAGS, [])).strings("list"), ["x"]);
});

test("the last value of a flag wins, lists append, and absent flags have their defaults", () => {
  const args = ["-f", "x", "-f", "y", "--list=a,b", "--list=c", "--bare=false"];
  const flags = toFlagValues(FLAGS, scanArguments(FLAGS, args));
  assert.equal(flags.string("format"), "y");
  assert.deepEqual(flags.strings("list"), ["a", "b", "c"]);
  assert.deepEqual(
    FLAGS.map((flag) => [flag.name, flags.text(flag), flags.changed(flag.name)]),
    [
      ["all", "false", false],
      ["bare", "false", true],
      ["format", "y", true],
      ["limit", "0", false],
      ["wait", "0s", false],
      ["list", "[a,b,c]", true],
    ],
  );
  assert.deepEqual(toFlagValues(FLAGS, scanArguments(FLAGS, [])).strings("list"), ["x"]);
});

const VERBATIM = [
  ...["007", "1e3", "0x10", "1.50", "99999999999999999999", "true", "false"],
  ...["'q'", '"q"', "", " ", "a\nb", "a=b", "=", "_", "__proto__", "\udc80\udcff", "\0", "-"],
];

test("positionals and values are not converted, unquoted or trimmed", () => {
  for (const text of VERBATIM) {
    assert.deepEqual(scanArguments(FLAGS, ["--all", text, "--", text]).args, [text, text]);
    for (const args of [["--format", text], [`--format=${text}`], ["-f", text]]) {
      assert.deepEqual(parseFlags(...args), [["format", text]], JSON.stringify(args));
    }
  }
});

test("an argument that looks like a flag is preserved as a flag value and after --", () => {
  const texts = [
    "--all",
    "--all=true",
    "-a",
    "-abfx",
    "-f=x",
    "-af",
    "--limit",
    "--no",
    "-5",
    "---",
  ];
  for (const text of texts) {
    const scanned = scanArguments(FLAGS, ["--format", text, "--all", "--", text]);
    assert.deepEqual(scanned.args, [text]);
    assert.equal(toFlagValues(FLAGS, scanned).string("format"), text);
    assert.deepEqual(parseFlags(`--format=${text}`), [["format", text]]);
  }
});

test("a group of shorthands may end in a flag with a value", () => {
  for (const args of [["-af", "5"], ["-af5"], ["-af=5"]]) {
    assert.deepEqual(parseFlags(...args), [
      ["all", true],
      ["format", "5"],
    ]);
  }
  assert.deepEqual(parseFlags("-f.x=1"), [["format", ".x=1"]]);
  assert.deepEqual(parseFlags("-ab=F"), [
    ["all", true],
    ["bare", false],
  ]);
});

test("a repeated flag keeps its order across spellings", () => {
  const values = parseFlags("-f", "1", "--format=2", "-f3", "--format", "4");
  assert.deepEqual(
    values,
    ["1", "2", "3", "4"].map((value) => ["format", value]),
  );
});

test("a trailing -- is recorded unless it is a flag's value", () => {
  assert.equal(scanArguments(FLAGS, ["k", "--"]).dashIndex, 1);
  assert.equal(scanArguments(FLAGS, ["k", "--format", "--"]).dashIndex, undefined);
});

test("parsing stops at the leftmost error", () => {
  const args = ["a", "--limit=1", "-fx", "--wait=x", "b", "--limit=x", "--nosuch", "-fy", "-f"];
  const scanned = scanArguments(FLAGS, args);
  assert.match(scanned.error ?? "", /^invalid argument "x" for "--wait"/);
  assert.deepEqual(scanned.args, ["a"]);
  assert.equal(toFlagValues(FLAGS, scanned).string("format"), "x");
});
