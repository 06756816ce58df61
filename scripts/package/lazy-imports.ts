/**
 * Turns static imports that the common commands do not use into chunks that load on first use. Unlike `import()` in the
 * sources, this keeps the callers synchronous, and leaves the client library as it is.
 */
import { readFileSync } from "node:fs";
import { type Plugin, transform } from "esbuild";
import { requireChunk } from "./link-chunks.ts";

const LAZY_IMPORTS: readonly (readonly [importer: RegExp, ...specifiers: RegExp[]])[] = [
  [/client.src.namespace\.ts$/, /concurrency\//],
  [/client.src.rpc.lease-client\.ts$/, /keep-alive/],
  [/client.src.rpc.keyspace-client\.ts$/, /watcher/, /txn-builder/],
  [/client.src.failover.invoker\.ts$/, /resuming-stream/, /call-trace/],
  [/client.src.transport.certificate-store\.ts$/, /check-certificates/],
  [/ctl.src.contexts.(cluster-id-cache|member-record)\.ts$/, /atomic-file/],
  [/ctl.src.commands.cluster.member\.ts$/, /^\.(?!\.\/shared\/arguments)/],
];
const NAMED_IMPORTS = /^import \{([^}]*)\} from "([^"]*)";/gm;

async function deferImports(path: string, lazy: readonly RegExp[]): Promise<string> {
  const define: Record<string, string> = {};
  const unmatched = new Set(lazy);
  const defer = (text: string, clause: string, specifier: string, offset: number): string => {
    const pattern = lazy.find((each) => each.test(specifier));
    if (pattern === undefined) return text;
    unmatched.delete(pattern);
    for (const [, type, name, alias] of clause.matchAll(/(type )?(\w+)(?: as (\w+))?/g)) {
      if (type === undefined) define[alias ?? name!] = `lazy${offset}.exports.${name}`;
    }
    return `const lazy${offset} = { get exports() { return (this.loaded ??= ${requireChunk(specifier)}); } };`;
  };
  const source = readFileSync(path, "utf8").replace(NAMED_IMPORTS, defer);
  if (unmatched.size > 0) {
    throw new Error(`${path} imports nothing from ${[...unmatched].join(", ")}; update the build`);
  }
  return (await transform(source, { loader: "ts", define })).code;
}

export const lazyImports: Plugin = {
  name: "lazy-imports",
  setup(build) {
    for (const [filter, ...lazy] of LAZY_IMPORTS) {
      build.onLoad({ filter }, async ({ path }) => ({ contents: await deferImports(path, lazy) }));
    }
  },
};
