/** Defers work that libraries do at startup, and whose result kvorumctl seldom uses. */
import { readFileSync } from "node:fs";
import type { Plugin } from "esbuild";

const EDITS: readonly (readonly [file: RegExp, eager: string, lazy: string])[] = [
  [
    /grpc-js.build.src.resolver-dns\.js$/,
    "this.alternativeResolver = new dns_1.promises.Resolver();",
    `let resolver;
    Object.defineProperty(this, "alternativeResolver", { get: () => (resolver ??= new dns_1.promises.Resolver()) });`,
  ],
  // Only the load reports of ORCA use this module, and the bundle has no balancer that asks for them.
  [/grpc-js.build.src.subchannel\.js$/, 'require("./single-subchannel-channel")', "undefined"],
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
