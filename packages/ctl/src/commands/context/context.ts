import { resolve } from "node:path";
import { CONTEXT_NAME, contextsPath, withScheme } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import {
  type Context,
  type Contexts,
  getContext,
  readContexts,
  SECRET_FLAGS,
  writeContexts,
} from "../../contexts/context-file.ts";
import { chooseContexts, contextEndpoints } from "../../contexts/choose-context.ts";
import { hasAddress } from "../../contexts/address.ts";
import { credentialsFromVariables } from "../../contexts/credentials.ts";
import { pruneCachedIds, updateForeignIds } from "../../contexts/cluster-id-cache.ts";
import { readRecord, recordKey, removeRecord } from "../../contexts/member-record.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValue } from "../../grammar/command-spec.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { CONTEXT_FLAGS } from "../../grammar/global-flags.ts";
import { alignLines } from "../../printers/columns.ts";
import { textListing } from "../../report.ts";
import { withEnvironment } from "../../session/session.ts";
import { singleArgument } from "../shared/arguments.ts";

const NO_CONTEXTS_PATH =
  "cannot locate the contexts file: set HOME, or set KVORUMCTL_CONTEXTS to a file path";
const FILE_FLAGS: ReadonlySet<string> = new Set(["cacert", "cert", "key"]);

function loadContexts({ io }: CommandContext): { path: string; contexts: Contexts } {
  const path = contextsPath(io.env);
  if (path === undefined) throw badArguments(NO_CONTEXTS_PATH);
  const contexts: Contexts = readContexts(path) ?? { current: undefined, all: new Map() };
  for (const warning of contexts.warnings ?? []) io.err(warning);
  return { path, contexts };
}

function parseName({ args }: CommandContext, command: string): string {
  return singleArgument(args, `context ${command} takes one name`);
}

/** Returns the credentials from variables if another variable shows that they are for other endpoints. */
function findForeignCredentials(flags: FlagValues, env: NodeJS.ProcessEnv): string[] {
  const theirs =
    (env["KVORUMCTL_ENDPOINTS"] || env["ETCDCTL_ENDPOINTS"])?.split(",").filter(Boolean) ?? [];
  if (theirs.length === 0 || !(flags.isGiven("endpoints") || flags.isGiven("discovery-srv")))
    return [];
  const isSame =
    flags.isGiven("endpoints") && flags.strings("endpoints").some((own) => hasAddress(theirs, own));
  return isSame ? [] : credentialsFromVariables(flags);
}

/** Returns the settings from flags and environment variables. File paths are made absolute. */
function collectSettings(
  flags: FlagValues,
  omitted: readonly string[],
): ReadonlyMap<string, FlagValue> {
  const found = new Map<string, FlagValue>();
  for (const { name } of CONTEXT_FLAGS) {
    if (!flags.changed(name) || omitted.includes(name)) continue;
    found.set(name, FILE_FLAGS.has(name) ? resolve(flags.string(name)) : flags.get(name));
  }
  // Split user:password, because an embedded password would override one passed to a later command.
  const [, user, password] = /^([^:]*):(.*)$/s.exec(String(found.get("user") ?? "")) ?? [];
  if (user === undefined || password === undefined || found.has("password")) return found;
  return found.set("user", user).set("password", password);
}

/**
 * Caches the cluster ID of a read-only context, so that writes to that cluster are blocked at any endpoint. If the
 * cluster is down, a later command caches the ID.
 */
async function recordClusterId({ flags, io }: CommandContext, context: Context): Promise<void> {
  if (!context.isReadOnly) return;
  const { ContextCluster } = await import("../../contexts/context-cluster.ts");
  const cluster = new ContextCluster(context, flags, io);
  await cluster.fetchLiveId(flags.milliseconds("dial-timeout"));
  cluster.close();
}

/** Discards what the context has learned, unless one of `others` shares that. */
function forgetMembers(env: NodeJS.ProcessEnv, context: Context, others: Contexts["all"]): void {
  const isShared = [...others.values()].some((other) => recordKey(other) === recordKey(context));
  if (isShared) return;
  removeRecord(env, context);
  updateForeignIds(env, context, () => []);
}

function formatAdded(name: string, previous: Context | undefined, flags: FlagValues): string {
  if (previous === undefined) return `context ${name} added`;
  const replaced = `context ${name} replaced`;
  if (!previous.isReadOnly || flags.bool("read-only")) return replaced;
  if (flags.changed("read-only")) return `${replaced}; it is no longer read-only`;
  return `${replaced}; it stays read-only, unless you add it with --read-only=false`;
}

export const contextAdd: Command = async (command) => {
  const name = parseName(command, "add");
  if (!CONTEXT_NAME.test(name)) {
    throw badArguments(
      "a context name may contain only letters, digits and . _ @ -, and must not start with -",
    );
  }
  const flags = withEnvironment(command.path, command.flags, command.io);
  if (!flags.changed("endpoints") && !flags.changed("discovery-srv")) {
    throw badArguments("context add requires --endpoints or --discovery-srv");
  }
  for (const endpoint of flags.strings("endpoints")) {
    if (URL.canParse(withScheme(endpoint.trim(), "http"))) continue;
    throw badArguments(`invalid endpoint ${quote(endpoint)}: expected host:port`);
  }
  const { checkConnectionFlags, tlsOptions } = await import("../../connection/client-options.ts");
  checkConnectionFlags(flags);
  await tlsOptions(flags); // Report invalid TLS files now rather than on first use.
  const { path, contexts } = loadContexts(command);
  const previous = contexts.all.get(name);
  const staysReadOnly = previous?.isReadOnly === true && !flags.changed("read-only");
  const isReadOnly = staysReadOnly || flags.bool("read-only");
  const omitted = findForeignCredentials(flags, command.io.env);
  if (omitted.length > 0) {
    const variables = omitted.map((flag) => flags.sourceOf(flag)).join(", ");
    command.io.err(
      `Warning: the context does not save ${variables}, because the variables name other endpoints; pass its credentials as flags\n`,
    );
  }
  const context = { name, flags: collectSettings(flags, omitted), isReadOnly };
  const all = new Map(contexts.all).set(name, context);
  await writeContexts(path, { ...contexts, all });
  pruneCachedIds(command.io.env, all.values());
  // Adding a context again is the way to accept another cluster at its endpoints.
  forgetMembers(command.io.env, context, previous === undefined ? contexts.all : new Map());
  if (previous !== undefined) forgetMembers(command.io.env, previous, all);
  await recordClusterId(command, context);
  const text = formatAdded(name, previous, flags);
  return textListing([text], {
    context: name,
    file: path,
    ...(staysReadOnly && { staysReadOnly: true }),
  });
};

export const contextUse: Command = async (command) => {
  const isNone = command.flags.bool("none");
  if (isNone && command.args.length > 0) throw badArguments("--none takes no name");
  const current = isNone ? undefined : parseName(command, "use");
  const { path, contexts } = loadContexts(command);
  const context = current === undefined ? undefined : getContext(contexts, current);
  await writeContexts(path, { ...contexts, current });
  if (context !== undefined) await recordClusterId(command, context);
  const text = current === undefined ? "no context is in use" : `context ${current} is in use`;
  return textListing([text], { context: current ?? null });
};

export const contextRemove: Command = async (command) => {
  const name = parseName(command, "remove");
  const { path, contexts } = loadContexts(command);
  const context = getContext(contexts, name);
  const all = new Map(contexts.all);
  all.delete(name);
  const wasInUse = contexts.current === name;
  await writeContexts(path, { current: wasInUse ? undefined : contexts.current, all });
  pruneCachedIds(command.io.env, all.values());
  forgetMembers(command.io.env, context, all);
  const text = `context ${name} removed${wasInUse ? "; no context is in use" : ""}`;
  return textListing([text], { context: name, wasInUse });
};

/** Returns the fields of a context with secrets redacted. */
function redactedFields({ flags, isReadOnly }: Context): Readonly<Record<string, FlagValue>> {
  const fields = [...flags].map(([name, value]) => [
    name,
    SECRET_FLAGS.has(name) ? "(kept)" : value,
  ]);
  return { ...Object.fromEntries(fields), ...(isReadOnly && { "read-only": true }) };
}

const text = (value: FlagValue | undefined): string => String(value ?? "");
const formatEndpoints = ({ flags }: Context): string =>
  text(flags.get("endpoints") ?? flags.get("discovery-srv"));

export const contextList: Command = (command) => {
  if (command.args.length > 0) throw badArguments("context list takes no arguments");
  const { current, all } = loadContexts(command).contexts;
  const contexts = [...all.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const toRow = (context: Context): readonly string[] => {
    const { name, flags, isReadOnly } = context;
    const user = flags.has("user") ? `  user ${text(flags.get("user"))}` : "";
    const details = `${formatEndpoints(context)}${user}${isReadOnly ? "  read-only" : ""}`;
    return [`${name === current ? "*" : " "} ${name}`, details];
  };
  return Promise.resolve({
    kind: "listing",
    lines: () =>
      contexts.length === 0
        ? ["no contexts yet; context add makes one"]
        : alignLines(contexts.map(toRow)),
    table: () => ({
      header: ["in use", "name", "endpoints", "user", "read-only"],
      rows: contexts.map((context) => [
        context.name === current ? "*" : "",
        context.name,
        formatEndpoints(context),
        text(context.flags.get("user")),
        String(context.isReadOnly),
      ]),
    }),
    json: () => ({
      current: current ?? null,
      contexts: contexts.map((context) => ({ name: context.name, ...redactedFields(context) })),
    }),
  });
};

export const contextShow: Command = (command) => {
  const { args, flags, io } = command;
  if (args.length > 1) throw badArguments("context show takes one name");
  const [name] = args;
  const context =
    name === undefined
      ? chooseContexts(flags, io.env).applied
      : getContext(loadContexts(command).contexts, name);
  if (context === undefined) throw badArguments("no context is in use");
  const members = readRecord(io.env, context)?.endpoints;
  const hasLearned = members !== undefined && members.join() !== contextEndpoints(context).join();
  const fields = { ...redactedFields(context), ...(hasLearned && { members }) };
  return Promise.resolve(
    textListing(
      [
        `name: ${context.name}`,
        ...Object.entries(fields).map(([field, value]) => `${field}: ${text(value)}`),
      ],
      { name: context.name, ...fields },
    ),
  );
};
