/**
 * Builds the `@kvorum/client` npm package, which contains the client without the server.
 *
 * Usage: `pnpm build client [DIRECTORY]`. The tarball is written to that directory, by default the current one.
 */
import { basename, resolve } from "node:path";
import { packClient } from "./tarballs.ts";

console.log(basename(await packClient(resolve(process.argv[2] ?? "."))));
