import { test } from "node:test";
import { assertKeys, assertRead, assertRejected } from "../testing/read-input.ts";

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

test("backticks quote, Windows paths keep their backslashes, and ambiguous values cause a warning", async () => {
  const escape = /:1: .* control characters/;
  const cases: readonly (readonly [text: string, value: string, warning?: RegExp])[] = [
    ['`it\'s "${a}" \\n\n# b` # c', 'it\'s "${a}" \\n\n# b'],
    ['"C:\\temp\\app"', "C:\\temp\\app"],
    ['"C:\\new\\" # c', "C:\\new\\"],
    ['"\\\\nas\\reports"', "\\\\nas\\reports"],
    ['"..\\tmp"', "..\\tmp"],
    ['"%APPDATA%\\npm"', "%APPDATA%\\npm"],
    ['"logs\\temp\\app"', "logs\\temp\\app"],
    ["C:\\temp", "C:\\temp"],
    ['"C:\\\\temp\\\\new"', "C:\\temp\\new"],
    ['"one\\ntwo\\r\\n"', "one\ntwo\r\n"],
    ['"logs\\temp"', "logs\temp", escape],
    ['"run C:\\new"', "run C:\new", escape],
    ["pass #secret", "pass", /:1: .* read as a comment/],
    ["pass  # comment", "pass"],
  ];
  for (const [text, value, warning] of cases) {
    await assertRead(`A=${text}\n\ufeffB=1\n`, { A: value, B: "1" }, warning, { prefix: "" });
  }
});

test("no line of a .env file is skipped or truncated", async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ["secret", /:2: expected NAME=value/],
    ["export B", /:2: expected NAME=value/],
    ["B=`secret", /:2: the closing quote is missing/],
    ['B="C:\\${secret}"', /:2: variables and commands are not expanded/],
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
