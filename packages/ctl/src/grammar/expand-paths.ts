/** Expands `~` in the flags and arguments that name local files. Keys, values and names stay as they were typed. */
import { existsSync } from "node:fs";
import { expandHome } from "@kvorum/proto/text";
import { badArguments } from "../ctl-error.ts";
import { allFlags, type CommandPath, leafCommand } from "./command-spec.ts";
import type { FlagValues } from "./flag-values.ts";

/** In some commands, `--from` and `--output` take a time or a format instead, which never starts with `~`. */
const PATH_FLAG =
  /-(?:dir|file)$|(?:^|-)(?:cert|cacert|key)$|^(?:csr|from|identity|output|save-previous|snapshot)$/;
const PATH_PLACEHOLDER = /^[<[](?:\w+ )?(?:file|filename|directory)[>\]]/;

/** Reports whether the usage line has a form in which `count` arguments are all paths. */
function takesPaths(use: string, count: number): boolean {
  const forms = use.replaceAll(/\[options\]|--[\w-]+ <[^>]*>/g, "").split("|");
  return forms.some((form) => {
    const placeholders = form.match(/<[^>]*>|\[[^\]]*\]/g) ?? [];
    const fits = placeholders.length > 0 && placeholders.length <= count;
    return fits && placeholders.every((text) => PATH_PLACEHOLDER.test(text));
  });
}

/** Throws CtlError for a `~` that cannot be expanded. */
export function expandPaths(
  command: CommandPath,
  given: { readonly args: readonly string[]; readonly flags: FlagValues },
  env: NodeJS.ProcessEnv,
): typeof given {
  const expand = (name: string, path: string): string => {
    const result = expandHome(path, env, existsSync);
    if ("error" in result) throw badArguments(`${name} ${result.error}`);
    return result.path;
  };
  let { args, flags } = given;
  for (const { name, kind, isUnsplit } of allFlags(command)) {
    if (!flags.changed(name) || !PATH_FLAG.test(name)) continue;
    if (isUnsplit === true) {
      const paths = flags.strings(name).map((path) => expand(`--${name}`, path));
      flags = flags.with(new Map([[name, paths]]));
    }
    if (kind !== "string") continue;
    const path = expand(flags.sourceOf(name), flags.string(name));
    if (path !== flags.string(name)) flags = flags.with(new Map([[name, path]]));
  }
  if (
    args.some((arg) => arg.startsWith("~")) &&
    takesPaths(leafCommand(command).use, args.length)
  ) {
    args = args.map((arg) => expand("the path", arg));
  }
  return { args, flags };
}
