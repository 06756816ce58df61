/** A rewrite that no longer matches would still yield a working program, only a slower one, so it must fail the build. */
import type { OnLoadOptions, Plugin } from "esbuild";

export function requireMatch(source: string, pattern: RegExp, path: string): void {
  if (source.search(pattern) < 0) throw new Error(`${path} lacks ${pattern}; update the build`);
}

/** Fails the build unless each `onResolve` and `onLoad` callback of the plugin returns a result at least once. */
export function requireMatches(plugin: Plugin): Plugin {
  return {
    name: plugin.name,
    setup(build) {
      const unmatched = new Set<OnLoadOptions>();
      const track = <A, R>(options: OnLoadOptions, callback: (args: A) => R) => {
        unmatched.add(options);
        return async (args: A): Promise<Awaited<R>> => {
          const result = await callback(args);
          if (result) unmatched.delete(options);
          return result;
        };
      };
      build.onEnd(({ errors }) => {
        // A build that has failed may not have reached every file.
        if (errors.length > 0 || unmatched.size === 0) return;
        const filters = [...unmatched].map(({ filter }) => filter).join(", ");
        throw new Error(`${plugin.name} matched nothing with ${filters}; update the build`);
      });
      return plugin.setup({
        ...build,
        onResolve: (options, callback) => build.onResolve(options, track(options, callback)),
        onLoad: (options, callback) => build.onLoad(options, track(options, callback)),
      });
    },
  };
}
