/**
 * The CommonJS entry point of `kvorum`, which loads the server's ES modules on first use.
 *
 * Jest and Vitest's vm pools run it in a sandbox that may lack `import()`. There it loads itself again with Node's own
 * loader, which also keeps module mocks away from the server, and loads the server only once for all test files.
 */
import { isError } from "../../packages/proto/src/realm.ts";
import type * as Embed from "../../packages/server/src/daemon/embed/index.ts";
import { mainRealm as main } from "./main-realm.ts";
import "./real-timers.ts";

const outside =
  main.Object === Object
    ? undefined
    : (main.process.getBuiltinModule("node:module").createRequire(__filename)(
        __filename,
      ) as typeof Embed);

async function call<T>(start: (embed: typeof Embed) => Promise<T>): Promise<T> {
  try {
    return await start(
      outside ?? (await import("../../packages/server/src/daemon/embed/index.ts")),
    );
  } catch (error) {
    if (outside === undefined || !isError(error)) throw error;
    // Assertions test for the sandbox's own class.
    throw Object.assign(new Error(error.message, { cause: error }), error);
  }
}

export const startMember: typeof Embed.startMember = (options) =>
  call((embed) => embed.startMember(options));

export const startCluster: typeof Embed.startCluster = (members) =>
  call(async (embed) => {
    const cluster = await embed.startCluster(members);
    // `toStrictEqual` rejects an array that derives from one of another realm.
    return Object.setPrototypeOf(cluster, Array.prototype) as typeof cluster;
  });
