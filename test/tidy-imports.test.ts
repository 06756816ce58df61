/** Checks the packages' imports against import-rules.yaml, and for cycles. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import {
  importsOf,
  isTesting,
  listFiles,
  relativePath,
  root,
  srcDirOf,
} from "./harness/source-files.ts";

const PACKAGES = ["proto", "client", "server", "ctl"] as const;
const REMEDY =
  "Pass a function or own an interface instead, or change import-rules.yaml and say why.";

type ImportTable = ReadonlyMap<string, readonly string[]>;

type Rows = Record<string, string[]>;

const { server, ...otherPackages } = parse(
  readFileSync(join(root, "import-rules.yaml"), "utf8"),
) as {
  server: { layers: string[][]; betweenFeatures: Rows; only: Rows; modules: Rows };
  client: Rows;
  ctl: Rows;
};

/** A row's key may name several paths, which then share one array. */
function toTable(rows: Rows): ImportTable {
  return new Map(
    Object.entries(rows).flatMap(([paths, allowed]) =>
      paths.split(", ").map((path) => [path, allowed] as const),
    ),
  );
}

const tables = Object.entries(otherPackages).map(([name, rows]) => [name, toTable(rows)] as const);
const serverParts = server.layers.flat();
const serverModules = toTable(server.modules);

/** A path and its parent directories, longest first: "a/b.ts", "a". */
function withParents(path: string): string[] {
  return path.includes("/") ? [path, ...withParents(dirname(path))] : [path];
}

/** The names that a table may use for `specifier`, the most specific one first. */
function tableNames(sourceDir: string, file: string, specifier: string): string[] {
  if (specifier.startsWith("node:")) return [specifier, "node:*"];
  const own = /^@kvorum\/([\w-]+)/.exec(specifier)?.[1];
  if (own !== undefined) return [own];
  if (!specifier.startsWith(".")) return [/^(?:@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier];
  return withParents(relative(sourceDir, resolve(dirname(file), specifier)));
}

/** Returns the position of the row that covers `path`, or -1. */
function rankOf(table: ImportTable, path: string): number {
  const unit = withParents(path).find((parent) => table.has(parent));
  return unit === undefined ? -1 : [...new Set(table.values())].indexOf(table.get(unit)!);
}

function forbiddenImports(sourceDir: string, table: ImportTable, file: string): string[] {
  const path = relative(sourceDir, file);
  const rowOf = (one: string): readonly string[] | undefined =>
    table.get(one) ?? table.get(`${dirname(one)}/*`);
  const unit = withParents(path).find((parent) => rowOf(parent) !== undefined);
  if (unit === undefined) {
    return path === "index.ts"
      ? []
      : [`${relativePath(file)}: import-rules.yaml has no row for it`];
  }
  const allowed = [unit, ...(rowOf(unit) ?? []), ...(table.get("*") ?? [])];
  const isAllowed = (specifier: string): boolean => {
    const names = tableNames(sourceDir, file, specifier);
    if (allowed.includes("everything")) return rankOf(table, names[0]!) <= rankOf(table, unit);
    // A subdirectory with a row of its own is not part of its parent.
    const owner = names.findIndex((name) => table.has(name));
    return names.slice(0, owner < 0 ? undefined : owner + 1).some((name) => allowed.includes(name));
  };
  return importsOf(file)
    .filter((specifier) => !isAllowed(specifier))
    .map(
      (specifier) =>
        `${relativePath(file)}: ${unit} may not import ${specifier}; allowed: ${allowed.join(", ")}. ${REMEDY}`,
    );
}

const productFiles = (name: string): string[] =>
  listFiles(srcDirOf(name), /\.ts$/).filter((file) => !isTesting(file));

const isWithin = (path: string, parents: readonly string[]): boolean =>
  withParents(path).some((parent) => parents.includes(parent));

const featureOf = (path: string): string | undefined => /^features\/([^/]+)\//.exec(path)?.[1];

/** Returns the position in `serverParts` of the part that contains `path`, or -1. */
function serverRankOf(path: string): number {
  const part =
    featureOf(path) === undefined
      ? withParents(path).find((parent) => serverParts.includes(parent))
      : "features/*";
  return serverParts.indexOf(part ?? "");
}

/** Returns the rule that forbids the server's file `from` to import its file `to`, if there is one. */
function checkLayers(from: string, to: string): string | undefined {
  const [fromRank, toRank] = [serverRankOf(from), serverRankOf(to)];
  if (toRank < 0) return "it is in no layer";
  if (toRank > fromRank) return `${serverParts[toRank]} is above ${serverParts[fromRank]}`;
  const feature = featureOf(from);
  if (feature !== undefined && toRank === fromRank) {
    const allowed = [feature, ...(server.betweenFeatures[feature] ?? [])];
    if (!isWithin(relative("features", to), allowed)) return "features do not import each other";
  }
  const unit = withParents(from).find((parent) => parent in server.only);
  if (unit === undefined || isWithin(to, [unit, ...server.only[unit]!])) return undefined;
  return `${unit} imports only ${server.only[unit]!.join(", ")}`;
}

/** Returns the rule that forbids the server's file `from` to import the module with these names, if there is one. */
function checkModule(from: string, names: readonly string[]): string | undefined {
  const unit = withParents(from).find((parent) => serverModules.has(parent));
  const allowed = ["proto", ...(serverModules.get(unit ?? "") ?? [])];
  if (["everything", ...names].some((name) => allowed.includes(name))) return undefined;
  return `its directory's modules are ${allowed.join(", ")}`;
}

test("the server imports only what import-rules.yaml allows", () => {
  const sourceDir = srcDirOf("server");
  const violations = productFiles("server").flatMap((file) => {
    const from = relative(sourceDir, file);
    if (serverRankOf(from) < 0)
      return [`${relativePath(file)}: add its directory to a layer in import-rules.yaml`];
    return importsOf(file).flatMap((specifier) => {
      const names = tableNames(sourceDir, file, specifier);
      const rule = specifier.startsWith(".")
        ? checkLayers(from, names[0]!)
        : checkModule(from, names);
      return rule === undefined
        ? []
        : [`${relativePath(file)} may not import ${specifier}: ${rule}. ${REMEDY}`];
    });
  });
  assert.deepEqual(violations, []);
});

test("every path in import-rules.yaml exists, so that a move disables no rule", () => {
  const serverPaths = [
    ...serverParts,
    ...serverModules.keys(),
    ...Object.entries(server.only).flat(2),
    ...Object.entries(server.betweenFeatures)
      .flat(2)
      .map((path) => `features/${path}`),
  ];
  const paths = [
    ...serverPaths.map((path) => join(srcDirOf("server"), path)),
    ...tables.flatMap(([name, table]) =>
      [...table.keys()].map((path) => join(srcDirOf(name), path)),
    ),
  ];
  assert.deepEqual(
    paths.filter((path) => !existsSync(path.replace(/\*$/, ""))).map(relativePath),
    [],
  );
});

test("the client and kvorumctl import only what import-rules.yaml allows", () => {
  const violations = tables.flatMap(([name, table]) => {
    assert.ok(existsSync(srcDirOf(name)), `there is no package ${name}`);
    return productFiles(name).flatMap((file) => forbiddenImports(srcDirOf(name), table, file));
  });
  assert.deepEqual(violations, []);
});

test("no row of an import table names a later one", () => {
  const violations = tables.flatMap(([name, table]) => {
    return [...table]
      .filter(([unit]) => unit !== "*")
      .flatMap(([unit, allowed]) =>
        allowed
          .filter((path) => rankOf(table, path) > rankOf(table, unit))
          .map((path) => `${name}: ${unit} -> ${path}`),
      );
  });
  assert.deepEqual(violations, []);
});

test("no two top-level directories or features import each other", () => {
  const violations = PACKAGES.flatMap((name) => {
    const topOf = (file: string): string => {
      const path = relative(srcDirOf(name), file);
      return featureOf(path) ?? withParents(path).at(-1)!;
    };
    const importers = new Map<string, string>();
    return productFiles(name).flatMap((file) =>
      importsOf(file)
        .filter((specifier) => specifier.startsWith("."))
        .flatMap((specifier) => {
          const [from, to] = [topOf(file), topOf(resolve(dirname(file), specifier))];
          if (from !== to) importers.set(`${from} ${to}`, relativePath(file));
          const reverse = importers.get(`${to} ${from}`);
          return reverse
            ? [`${relativePath(file)} imports ${to}, but ${reverse} imports ${from}`]
            : [];
        }),
    );
  });
  assert.deepEqual(violations, []);
});

/** Type imports and dynamic imports count. Raft's roles call each other, as they do in etcd. */
test("files outside raft/ form no import cycle", () => {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, stack: readonly string[]): void => {
    const start = stack.indexOf(file);
    if (start >= 0 && !file.includes("/src/consensus/raft/")) {
      cycles.push([...stack.slice(start), file].map(relativePath).join(" -> "));
    }
    if (visited.has(file)) return;
    visited.add(file);
    for (const specifier of importsOf(file).filter((item) => item.startsWith("."))) {
      visit(resolve(dirname(file), specifier), [...stack, file]);
    }
  };
  for (const file of PACKAGES.flatMap(productFiles)) visit(file, []);
  assert.deepEqual(cycles, []);
});

test("packages import only the public entry points of lower layers", () => {
  const allowed: Record<(typeof PACKAGES)[number], RegExp> = {
    proto: /^$/,
    client: /^@kvorum\/(proto|proto\/net|proto\/tls)$/,
    server:
      /^@kvorum\/(proto|proto\/disk|proto\/go|proto\/net|proto\/realm|proto\/text|proto\/time|proto\/tls|proto\/unix|proto\/version|client)$/,
    ctl: /^@kvorum\/(proto|proto\/disk|proto\/go|proto\/net|proto\/text|proto\/time|proto\/tls|proto\/unix|proto\/version|client|server\/offline)$/,
  };
  const violations: string[] = [];
  for (const name of PACKAGES) {
    for (const file of listFiles(srcDirOf(name), /\.ts$/)) {
      for (const specifier of importsOf(file)) {
        const escapesPackage =
          specifier.startsWith(".") &&
          relative(join(root, "packages", name), resolve(dirname(file), specifier)).startsWith(
            "..",
          );
        if (escapesPackage) {
          violations.push(`${relativePath(file)}: ${specifier} reaches into another package`);
        }
        if (!specifier.startsWith("@kvorum/") || allowed[name].test(specifier)) continue;
        if (isTesting(file) && /^@kvorum\/[\w-]+$/.test(specifier)) continue;
        violations.push(`${relativePath(file)}: ${name} may not import ${specifier}`);
      }
    }
  }
  assert.deepEqual(violations, []);
});
