/**
 * Checks the conventions that the compiler and linter cannot check. A failure names the rule and
 * how to fix the violation.
 */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { test } from "node:test";
import { VERSION } from "../packages/ctl/src/version.ts";
import { KVORUM_VERSION } from "../packages/server/src/base/lib/version.ts";
import {
  importsOf,
  isTest,
  isTesting,
  listFiles,
  readCode,
  relativePath,
  root,
  srcDirOf,
} from "./harness/source-files.ts";

interface Ban {
  readonly pattern: RegExp;
  readonly message: string;
  readonly appliesTo: (file: string) => boolean;
}

const inServer = (file: string): boolean =>
  relativePath(file).startsWith("packages/server/src/") && !isTesting(file);
const isEnvOrMain = (file: string): boolean =>
  /src\/(base\/env\/|main\.ts)/.test(relativePath(file));

/** Returns a filter for kvorumctl's code, except the files whose path in its `src` matches `exempt`. */
const inCtlExcept =
  (exempt: RegExp) =>
  (file: string): boolean =>
    file.startsWith(srcDirOf("ctl")) &&
    !isTesting(file) &&
    !exempt.test(relative(srcDirOf("ctl"), file));

const BANS: readonly Ban[] = [
  {
    pattern:
      /\binstanceof (?:(?:Type|Range|Aggregate)?Error|\w*Array(?:Buffer)?|Promise|Object|Function|Date)\b/,
    message:
      "Node's own values fail this test under Jest: use isError, isBytes or isPromise of @kvorum/proto",
    appliesTo: (file) =>
      /^packages\/(?!ctl\/|proto\/src\/realm\.ts)/.test(relativePath(file)) && !isTesting(file),
  },
  {
    pattern: /(?:["'`:] *|\b(?:run|see|use|with) )kvorumctl (?!and |--decode)[a-z$-]/,
    message: "suggest a command through advice/suggested-command.ts, so that it names its cluster",
    appliesTo: (file) =>
      /^packages\/ctl\/src\/(?!.*(?:specs?|examples|root|completion-script)\.ts)/.test(
        relativePath(file),
      ) && !isTesting(file),
  },
  {
    pattern: /(?<!\{ setImmediate \} from )"node:timers\/promises"|\bsetTimeout\(resolve\b/,
    message: "wait with io/pause.ts, so that the shell can cancel the command",
    appliesTo: inCtlExcept(/^io\/(?:pause|run-until-aborted)\.ts$/),
  },
  {
    pattern: /POLL\w*_MS\]? = |\b(?:pause|tryPause)\(\d/,
    message: "take the polling interval from io/pause.ts",
    appliesTo: inCtlExcept(/^io\/pause\.ts$/),
  },
  {
    pattern: /(?<![.#\w])(?:fs\.)?rename(?:Sync)?\(/,
    message: "replace a file with AtomicFile, which syncs it",
    appliesTo: inCtlExcept(/^io\/atomic-file\.ts$/),
  },
  {
    pattern: /(?<![.#\w])(?:fs\.)?(?:writeFile(?:Sync)?|createWriteStream)\((?!STDOUT)/,
    message: "write a file with AtomicFile, unless the command itself removes it",
    appliesTo: inCtlExcept(
      /^(?:io\/(?:atomic-file|editor)|commands\/migrate\/systemd\/service)\.ts$/,
    ),
  },
  {
    pattern: /\bfrom "\.\.\/(?:services|routines|snapshots|bootstrap)\//,
    message: "the log layer must not depend on its callers",
    appliesTo: (file) => inServer(file) && /\/member\/log\/(?!.*\.test\.)/.test(relativePath(file)),
  },
  {
    pattern: /\b(?:isMigrating|etcdMinor|checkFinalized|findEtcdSubstitute)\b|\/state\/etcd-/,
    message: "a migration's rules reach the member only through member/cluster-rules.ts",
    appliesTo: (file) => inServer(file) && file.includes("/src/member/"),
  },
  {
    pattern: /\bMath\.random\(|\bcrypto\.random|\brandomBytes\(|\brandomUUID\(/,
    message: "randomness comes from env's Random",
    appliesTo: (file) => inServer(file) && !isEnvOrMain(file),
  },
  {
    pattern: /\bprocess\.hrtime|\bperformance\.now\(|\bnew Date\(|\bDate\.now\(/,
    message: "time comes from env's Clock",
    appliesTo: (file) => inServer(file) && !isEnvOrMain(file),
  },
  {
    pattern:
      /^(?!import type\b).*\bfrom "(?:@kvorum\/client|(?:\.\.?\/)+(?:features\/)?(?:discovery|joiner|join\/joiner)\/)/,
    message: "the gRPC client dominates startup time: load it lazily with import()",
    appliesTo: (file) => inServer(file) && !/\/(?:discovery|joiner)\//.test(relativePath(file)),
  },
  {
    pattern: /\b(?:test|it|describe|suite)\.(?:only|skip)\(|\bt\.skip\(\s*\)|\bonly: true/,
    message: "do not use .only or disable a test; skip with a `skip: reason` option",
    appliesTo: isTest,
  },
  {
    pattern: /@ts-ignore|@ts-nocheck|oxlint-disable(?!-next-line)|biome-ignore/,
    message: "fix the cause; if the tool is wrong, oxlint-disable-next-line with a reason",
    appliesTo: () => true,
  },
];

test("no file uses a banned API or pattern", () => {
  const violations: string[] = [];
  const files = ["packages", "test", "scripts"].flatMap((item) =>
    listFiles(join(root, item), /\.ts$/),
  );
  for (const file of files.filter((file) => basename(file) !== "tidy.test.ts")) {
    const code = readCode(file).split("\n");
    const text = readFileSync(file, "utf8").split("\n");
    const bans = BANS.filter(({ appliesTo }) => appliesTo(file));
    for (const [index, line] of text.entries()) {
      if (/\b(?:FIXME|TODO|XXX)\b/.test(line)) {
        violations.push(
          `${relativePath(file)}:${index + 1}: finish it or write it down as an issue`,
        );
      }
      for (const ban of bans) {
        if (!ban.pattern.test(code[index] ?? "")) continue;
        violations.push(`${relativePath(file)}:${index + 1}: ${ban.message}`);
      }
    }
  }
  assert.deepEqual(violations, []);
});

/** Entry points, which no other file imports. */
const ENTRY =
  /\.d\.ts$|(^|\/)(main|index)\.ts$|-thread\.ts$|^packages\/server\/src\/base\/env\/(code-cache|tune-gc)\.ts$|^test\/(unit|suite|run)\.ts$|^scripts\/|^test\/(harness\/transpiled-loader|etcd\/print-log|deploy\/helm\/scenario|soak\/small-member|growth\/(sizes|version-size))\.ts$|^test\/(bench|e2e|sim|fuzz|platform)\/[^/]+$/;

test("unit test hooks are inside a `describe`, because top-level hooks run for every test of all files", () => {
  const violations = listFiles(join(root, "packages"), /\.test\.ts$/).filter((file) =>
    /^(before|after)Each\(/m.test(readFileSync(file, "utf8")),
  );
  assert.deepEqual(violations.map(relativePath), []);
});

/** These must run before anything is built, or cannot be compiler output. */
const PLAIN_JAVASCRIPT = [
  "bin/check-node.js",
  "bin/disable-debugger.js",
  "bin/drop-in/etcdctl.js",
  "bin/drop-in/etcdutl.js",
  "bin/is-current.js",
  "bin/kvorum",
  "bin/kvorumctl",
  "bin/not-built.js",
  "bin/tune-gc.js",
  "packages/proto/version.cjs",
];
const LAUNCHER_LINES_MAX = 35;

test("runtime code is TypeScript, except for short launchers", () => {
  const files = [
    ...listFiles(join(root, "bin"), /^[^.].*(?<!\.json)$/),
    ...listFiles(join(root, "packages"), /\.[cm]?jsx?$/),
  ];
  const violations = files.filter(
    (file) =>
      !PLAIN_JAVASCRIPT.includes(relativePath(file)) ||
      readCode(file).split("\n").length > LAUNCHER_LINES_MAX,
  );
  assert.deepEqual(
    violations.map(
      (file) => `${relativePath(file)}: move its logic to a TypeScript file in a package`,
    ),
    [],
  );
});

test("every file is imported or is an entry point", () => {
  const files = ["packages", "test", "scripts"].flatMap((item) =>
    listFiles(join(root, item), /\.ts$/),
  );
  // Code that only its own test imports is dead. Files in testing/ are exempt, because they exist for tests.
  const imported = new Set<string>();
  for (const file of files) {
    const own = isTest(file) && !relativePath(file).startsWith("test/");
    for (const specifier of importsOf(file).filter((item) => item.startsWith("."))) {
      const target = resolve(dirname(file), specifier);
      if (!own || isTesting(target)) imported.add(target);
    }
  }
  const orphans = files
    .filter((file) => !isTest(file) && !imported.has(file) && !ENTRY.test(relativePath(file)))
    .map(
      (file) =>
        `${relativePath(file)}: nothing but its own test imports it; delete it, or name it as an entry`,
    );
  assert.deepEqual(orphans, []);
});

/** Returns the anchors that GitHub generates for a page's headings. */
function anchorsOf(page: string): string[] {
  return [...readFileSync(page, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}

test("documents have one title, and no dead link or conflict marker", () => {
  const violations: string[] = [];
  for (const file of listFiles(root, /\.md$/)) {
    const text = readFileSync(file, "utf8").replaceAll(/```[\s\S]*?```/g, "");
    const titles = text.match(/^# /gm)?.length ?? 0;
    if (titles !== 1) violations.push(`${relativePath(file)}: ${titles} titles (#), expected one`);
    if (/^[<>]{7} /m.test(text)) violations.push(`${relativePath(file)}: conflict marker`);
    for (const [, link = ""] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
      const [path = "", anchor] = link.split("#");
      if (/^[a-z]+:/.test(path)) continue;
      const target = path === "" ? file : resolve(dirname(file), path);
      if (!existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor))) {
        violations.push(`${relativePath(file)}: dead link ${link}`);
      }
    }
  }
  assert.deepEqual(violations, []);
});

test("every path that CONTRIBUTING names exists", () => {
  const text = readFileSync(join(root, "CONTRIBUTING.md"), "utf8");
  const paths = [...text.matchAll(/`([\w./-]+\/[\w.-]+)`/g)].map(([, path = ""]) => path);
  assert.ok(paths.length > 20, "expected CONTRIBUTING.md to name more than 20 paths");
  const missing = paths.filter(
    (path) => !existsSync(join(root, path)) && !existsSync(join(root, "packages/server/src", path)),
  );
  assert.deepEqual(missing, []);
});

test("the executables report the version in package.json", () => {
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    version: string;
  };
  assert.deepEqual({ KVORUM_VERSION, VERSION }, { KVORUM_VERSION: version, VERSION: version });
  const changelog = readFileSync(join(root, "CHANGELOG.md"), "utf8");
  assert.ok(changelog.includes(`\n## ${version}`), `CHANGELOG.md has no section for ${version}`);
});
