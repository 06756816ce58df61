/** Lists and reads the repository's source files for the tidy tests. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

export const root = join(import.meta.dirname, "../..");
const SKIPPED = new Set([
  "node_modules",
  "dist",
  "gen",
  "bin",
  ".venv",
  "testdata",
  "fixtures",
  ".git",
]);

export function listFiles(directory: string, suffix: RegExp): string[] {
  const found: string[] = [];
  if (!existsSync(directory)) return found;
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory() && !SKIPPED.has(entry.name)) found.push(...listFiles(path, suffix));
    else if (entry.isFile() && suffix.test(entry.name)) found.push(path);
  }
  return found.sort();
}

export const relativePath = (file: string): string => relative(root, file);
export const isTest = (file: string): boolean => /\.test\.ts$/.test(file);
export const isTesting = (file: string): boolean => isTest(file) || /\/testing\//.test(file);
export const srcDirOf = (name: string): string => join(root, "packages", name, "src");

const codeCache = new Map<string, string>();

/** Blanks out comments, because the rules apply only to code. Line numbers stay the same. */
export function readCode(file: string): string {
  const cached = codeCache.get(file);
  if (cached !== undefined) return cached;
  const blank = (text: string): string => text.replaceAll(/[^\n]/g, " ");
  const code = readFileSync(file, "utf8")
    .replaceAll(/\/\*[\s\S]*?\*\//g, blank)
    .replaceAll(/(^|[\s;{}(,])\/\/[^\n]*/g, blank);
  codeCache.set(file, code);
  return code;
}

export function importsOf(file: string): string[] {
  const pattern =
    /(?:^|[;\s])(?:import|export)\s(?:[^"';]*?\sfrom\s)?["']([^"']+)["']|import\(\s*["']([^"']+)["']/g;
  return [...readCode(file).matchAll(pattern)].map((match) => match[1] ?? match[2] ?? "");
}
