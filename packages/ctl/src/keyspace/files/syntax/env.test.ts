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
    ['"Data Source=D:\\temp\\app.db"', "Data Source=D:\\temp\\app.db"],
    ['"a=1;dir=D:\\new\\"', "a=1;dir=D:\\new\\"],
    ['"copy \\\\nas\\reports"', "copy \\\\nas\\reports"],
    ['"\\"C:\\tools\\run.exe\\" -v"', '"C:\\tools\\run.exe" -v'],
    ['"dir=C:\\\\temp\\n"', "dir=C:\\temp\n"],
    ['"Note:\\tone\\n"', "Note:\tone\n"],
    ['"run C:\\temp"', "run C:\\temp", /:1: .* kept as written/],
    ['"Plan B:\\nwait"', "Plan B:\nwait", escape],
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

test("shell syntax after an unquoted value causes a warning", async () => {
  for (const value of ["secret B=2", "secret;", "1; export B=secret", "1 && secret"]) {
    for (const start of ["export A=", "A="]) {
      await assertRead(start + value, { A: value }, /:1: .* read as one value/, { prefix: "" });
    }
  }
  await assertRead(
    "export A='1 B=2;'\nB=host=a user=b;",
    { A: "1 B=2;", B: "host=a user=b;" },
    undefined,
    { prefix: "" },
  );
});
