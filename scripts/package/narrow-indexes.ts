/**
 * esbuild loads every module behind a package's index with any importer of that index. This plugin gives each importer
 * a copy of the client's index, without the statements whose names it does not mention.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "esbuild";
import { requireMatch } from "./require-matches.ts";

const NAMED_EXPORTS = /^export \{([^}]*)\} from "[^"]*";/gm;
const NAMED_IMPORTS = /^(?:import|export) \{([^}]*)\} from "([^"]*)";/gm;

const listNames = (clause: string): string[] =>
  clause.replace(/\btype \w+/g, "").match(/\w+/g) ?? [];

export const narrowIndexes: Plugin = {
  name: "narrow-indexes",
  setup(build) {
    const filter = /^@kvorum\/client$/;
    build.onResolve({ filter }, ({ path, importer, kind }) => {
      const source = readFileSync(importer, "utf8");
      const clauses = [...source.matchAll(NAMED_IMPORTS)].filter((match) => match[2] === path);
      const isWhole = new RegExp(`\\* (as \\w+ )?from "${path}"`).test(source);
      if (kind !== "import-statement" || isWhole) return undefined;
      return {
        path: join(import.meta.dirname, "../../packages/client/src/index.ts"),
        suffix: `?${clauses.flatMap((match) => listNames(match[1]!)).join()}`,
      };
    });
    build.onLoad({ filter: /index\.ts$/ }, ({ path, suffix }) => {
      if (suffix === "") return undefined;
      const wanted = new Set(listNames(suffix));
      const source = readFileSync(path, "utf8");
      requireMatch(source, NAMED_EXPORTS, path);
      const contents = source.replace(NAMED_EXPORTS, (text, clause: string) =>
        listNames(clause).some((name) => wanted.has(name)) ? text : "",
      );
      return { contents, loader: "ts" };
    });
  },
};
