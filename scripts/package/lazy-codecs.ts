/**
 * The client refers to every RPC, and so to the generated code of every message, but a command uses only a few. This
 * plugin moves the functions of the other messages into one chunk for each .proto file.
 */
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Plugin } from "esbuild";
import { requireChunk } from "./link-chunks.ts";
import { requireMatch } from "./require-matches.ts";

const COMMON_MESSAGES =
  /^(KeyValue|(Put|Range|DeleteRange|LeaseGrant|MemberList|Status|Authenticate)(Request|Response))$/;
const MESSAGE = /^export const (\w+): MessageType<\w+> = (\{$.*?^\});$/gms;
/** Only the server reads these options of an RPC. */
const SERVER_OPTIONS = /^ {6}(routes|audit): .*$/gm;
const SUFFIX = "?codecs";

function withLazyMessages(source: string, path: string): string {
  const replaced = source.replace(MESSAGE, (text, name: string) =>
    COMMON_MESSAGES.test(name)
      ? text
      : `export const ${name} = /* @__PURE__ */ new LazyMessage("${name}", loadCodecs);`,
  );
  return `import { LazyMessage } from ${JSON.stringify(join(import.meta.dirname, "lazy-message.ts"))};
    const loadCodecs = () => ${requireChunk(path + SUFFIX)};
    ${replaced.replace(SERVER_OPTIONS, "")}`;
}

/** The codecs refer to the types of the original module, so that each type keeps one identity. */
function toCodecs(source: string, path: string): string {
  return source
    .replace(/^export (?!const \w+: MessageType<)/gm, "")
    .replace(
      MESSAGE,
      (_, name: string, codec: string) =>
        `import { ${name} } from ${JSON.stringify(path)}; export const ${name}$ = ${codec};`,
    );
}

export const lazyCodecs: Plugin = {
  name: "lazy-codecs",
  setup(build) {
    build.onLoad({ filter: /proto[\\/]src[\\/]gen[\\/]/ }, ({ path, suffix }) => {
      const source = readFileSync(path, "utf8");
      if (!source.includes(": MessageType<")) return undefined;
      requireMatch(source, MESSAGE, path);
      if (basename(path) === "rpc.ts") requireMatch(source, SERVER_OPTIONS, path);
      const convert = suffix === SUFFIX ? toCodecs : withLazyMessages;
      return { contents: convert(source, path), loader: "ts" };
    });
  },
};
