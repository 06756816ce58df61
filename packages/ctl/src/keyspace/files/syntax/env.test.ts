import { test } from "node:test";
import { assertKeys, assertRejected } from "../testing/read-input.ts";

test("a .env file is read under the prefix", async () => {
  const lines = [
    "# comment",
    "export A=1 # comment",
    "B = two words  # comment",
    "",
    "C=",
    "D=#fff",
    `E='\${X} \\n "' # comment`,
    'F="one\\n\\"two\\" \\d',
    '# three"',
    "G=a=b: c#d$e",
  ];
  const expected = {
    A: "1",
    B: "two words",
    C: "",
    D: "#fff",
    E: '${X} \\n "',
    F: 'one\n"two" \\d\n# three',
    G: "a=b: c#d$e",
  };
  for (const end of ["\n", "\r\n"]) {
    await assertKeys(lines.join(end), expected, { prefix: "", chunkBytes: 5 });
  }
  await assertKeys("A=1", { "/app/A": "1" }, { prefix: "/app/" });
});

test("no line of a .env file is skipped or truncated", async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["secret", /:2: expected NAME=value/],
    ["export B", /:2: expected NAME=value/],
    ["B=pass #secret", /:2: " #" would truncate/],
    ['B="secret\nC=1', /:2: the closing quote is missing/],
    ['B="a"secret', /:2: unexpected text after the closing quote/],
    ["B=${secret}", /:2: variables and commands are not expanded/],
    ['B="$(secret)"', /:2: variables and commands are not expanded/],
    ["A=secret", /:2: duplicate key \/p\/A/],
  ];
  for (const [line, message] of cases) {
    await assertRejected(`A=1\n${line}\n`, message, { prefix: "/p/" });
  }
  await assertRejected("A=1\n", /a .env file requires --prefix/);
});
