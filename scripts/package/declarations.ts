/** Copies the type declarations that are reachable from a package's entry point. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";

export const CLIENT_TYPES = "client/dist/index.d.ts";

const SPECIFIER = /((?:from|import)\s*\(?\s*")([^"]+)(")/g;
const WORKSPACE_PACKAGE = /^@kvorum\/([a-z]+)$/;

/**
 * Writes the declarations of the entry point `name` to `target`. As with the code, the ES module re-exports the
 * CommonJS one, so that each class has one type.
 */
export function writeDeclarations(root: string, entry: string, target: string, name: string): void {
  copyDeclarations(join(root, "packages"), entry, join(target, "types"));
  writeFileSync(join(target, "types/package.json"), '{ "type": "commonjs" }\n');
  const path = entry.replace("/dist/", "/").replace(/\.d\.ts$/, ".js");
  // An application with an older target lacks these libraries, and TypeScript 6 loads Node's types only on request.
  const references = ['lib="es2022"', 'lib="esnext.disposable"'];
  if (entry === CLIENT_TYPES) references.push('types="node"');
  const header = references.map((reference) => `/// <reference ${reference} />\n`).join("");
  const text = `${header}export * from "./types/${path}";\n`;
  for (const suffix of [".d.ts", ".d.cts"]) writeFileSync(join(target, name + suffix), text);
}

/**
 * Copies `entry`, a path relative to `packages`, and all workspace files that it imports. For example,
 * `client/dist/watcher.d.ts` is copied to `client/watcher.d.ts` under `target`.
 */
function copyDeclarations(packages: string, entry: string, target: string): void {
  const destinationOf = (file: string): string =>
    join(target, relativeSpecifier(packages, file).replace("/dist/", "/"));
  const pending = [join(packages, entry)];
  const seen = new Set(pending);
  for (let file = pending.pop(); file !== undefined; file = pending.pop()) {
    const destination = destinationOf(file);
    const rewriteImport = (
      match: string,
      before: string,
      specifier: string,
      after: string,
    ): string => {
      const imported = resolveDeclaration(packages, file!, specifier);
      if (imported === undefined) return match;
      if (!seen.has(imported)) pending.push(imported);
      seen.add(imported);
      const path = relativeSpecifier(dirname(destination), destinationOf(imported)).replace(
        /\.d\.ts$/,
        ".js",
      );
      return `${before}${path.startsWith(".") ? path : `./${path}`}${after}`;
    };
    const text = readFileSync(file, "utf8").replace(SPECIFIER, rewriteImport);
    mkdirSync(dirname(destination), { recursive: true });
    writeFileSync(destination, text.replace(/\n?\/\/# sourceMappingURL=.*\n?$/, "\n"));
  }
}

function relativeSpecifier(from: string, to: string): string {
  return relative(from, to).replaceAll(sep, "/");
}

/** Resolves a workspace import to its declaration file. Returns undefined for third-party imports. */
function resolveDeclaration(packages: string, file: string, specifier: string): string | undefined {
  const name = WORKSPACE_PACKAGE.exec(specifier)?.[1];
  if (name !== undefined) return join(packages, name, "dist/index.d.ts");
  if (!specifier.startsWith(".")) return undefined;
  return join(dirname(file), specifier.replace(/\.(ts|js)$/, ".d.ts"));
}
