/** Defers work that libraries do at startup, and whose result kvorumctl seldom uses. */
import { readFileSync } from "node:fs";
import type { Plugin } from "esbuild";

const EDITS: readonly (readonly [file: RegExp, eager: string, lazy: string])[] = [
  // The client uses only the transport of grpc-js. These imports would load its channels and its DNS resolver too.
  [/grpc-js.build.src.channelz\.js$/, 'require("./make-client")', "undefined"],
  [/grpc-js.build.src.transport\.js$/, 'require("./http_proxy")', "undefined"],
  [
    /yargs-parser.build.lib.index\.js$/,
    "createRequire ? createRequire(import.meta.url) : undefined",
    "(path) => createRequire(import.meta.url)(path)",
  ],
];

export const deferLibraryWork: Plugin = {
  name: "defer-library-work",
  setup(build) {
    for (const [filter, eager, lazy] of EDITS) {
      build.onLoad({ filter }, ({ path }) => {
        const source = readFileSync(path, "utf8");
        if (!source.includes(eager)) throw new Error(`${path} lacks "${eager}"; update the build`);
        return { contents: source.replace(eager, lazy) };
      });
    }
  },
};
