/** `member move`: records new addresses in a member's data directory, and updates the context. */
import { resolve } from "node:path";
import { canonicalHost, canonicalUrl, contextsPath } from "@kvorum/proto";
import type { MoveResult } from "@kvorum/server/offline";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { chooseContexts, contextEndpoints } from "../../contexts/choose-context.ts";
import { type Context, readContexts, writeContexts } from "../../contexts/context-file.ts";
import { moveRecord } from "../../contexts/member-record.ts";
import { badArguments } from "../../ctl-error.ts";
import { withOffline } from "../../offline.ts";
import { withEnvironment } from "../../session/session.ts";
import { checkOutputFormat } from "../shared/result.ts";

const URL_FLAGS = ["listen-client-urls", "advertise-client-urls", "listen-peer-urls"];
const SCHEME = /^\w+:\/\//;

function parseRequest(argument: string): { member: string; address: string } {
  const [, member, address] = /^([^=]+)=(.+)$/s.exec(argument) ?? [];
  if (member !== undefined && address !== undefined) return { member, address };
  throw badArguments("member move takes arguments of the form MEMBER=ADDRESS, such as m2=10.0.1.2");
}

/** Changes nothing if every former address is also a new one, so that a rerun does not move an endpoint twice. */
export function moveEndpoints(
  endpoints: readonly string[],
  moved: ReadonlyMap<string, string>,
): readonly string[] {
  const toAddress = (endpoint: string): string => canonicalUrl(endpoint).replace(SCHEME, "");
  const arrivals = new Set(moved.values());
  const hasLeft = (address: string): boolean => moved.has(address) && !arrivals.has(address);
  if (!endpoints.map(toAddress).some(hasLeft)) return endpoints;
  const updated = endpoints.map((endpoint) => {
    const address = moved.get(toAddress(endpoint));
    return address === undefined ? endpoint : `${SCHEME.exec(endpoint)?.[0] ?? ""}${address}`;
  });
  return [...new Set(updated)];
}

/** Returns the name of the context if it has changed. */
async function updateContext(
  { io }: CommandContext,
  context: Context | undefined,
  { endpoints: moved }: MoveResult,
): Promise<string | undefined> {
  const path = contextsPath(io.env);
  const contexts = context && path !== undefined ? readContexts(path) : undefined;
  if (context === undefined || path === undefined || contexts === undefined) return undefined;
  const before = contextEndpoints(context);
  const endpoints = moveEndpoints(before, moved);
  const updated = { ...context, flags: new Map(context.flags).set("endpoints", [...endpoints]) };
  const after = endpoints === before ? context : updated;
  // Members serve at their old addresses until they restart. The context forgets those when the member list does.
  moveRecord(io.env, { before: context, after }, (learned) => [
    ...new Set([...learned, ...moveEndpoints(learned, moved)]),
  ]);
  if (after === context) return undefined;
  await writeContexts(path, { ...contexts, all: new Map(contexts.all).set(context.name, updated) });
  return context.name;
}

function issueCommand({ name, peerURLs }: MoveResult["moves"][number], context?: string): string {
  const hosts = new Set(peerURLs.map((url) => canonicalHost(new URL(url).hostname)));
  return String(
    kvorumctl("cert issue-member", [name], {
      hosts: [...hosts].join(","),
      "output-dir": "DIR",
      context,
    }),
  );
}

function nextSteps(
  { moves, issuer, signers, hasSavedSettings, changed }: MoveResult,
  context?: string,
): string[] {
  const unfinished = moves.filter(({ isListed, isLocal }) => !isListed || (isLocal && changed));
  const local = unfinished.find(({ isLocal }) => isLocal);
  const others = unfinished.filter(({ isLocal }) => !isLocal).map(({ name }) => name);
  const signer = signers.length === 0 ? "a signer" : `the signer ${signers.join(" or ")}`;
  const needsSigner = issuer === "signer" && local?.isListed === false;
  const entries = unfinished.flatMap(({ name, peerURLs }) =>
    peerURLs.map((url) => `${name}=${url}`),
  );
  const steps = [
    unfinished.some(({ dropsTls }) => dropsTls) &&
      "run this command on every member's host, because no member turns off TLS at a peer's request",
    others.length > 0 && `run this command on the host of ${others.join(", ")}, unless you have`,
    needsSigner && `run this command on the host of ${signer}, which then issues the certificate`,
    local &&
      issuer === "operator" &&
      `give ${local.name} certificates for its new address, unless they are self-signed`,
    local &&
      (hasSavedSettings
        ? "if flags or the configuration file set listen or advertise URLs, update those too"
        : "put the new address in the member's listen and advertise flags"),
    // The data directory does not record whether its member has the flag.
    local &&
      (issuer === "local" || issuer === "signer") &&
      `if ${local.name} uses --auto-join, no signer renews its certificate; replace it: ${issueCommand(local, context)}`,
    entries.length > 0 &&
      `if the members use --auto-join, put this in every member's --initial-cluster: ${entries.join(",")}`,
    local &&
      (issuer === "local" || issuer === "signer") &&
      "make the new address the source of this host's connections, because peers check it against the certificate",
    local && `restart ${local.name} once this host has the new address`,
    unfinished.length > 0 && `check the result: ${kvorumctl("status", [], { context })}`,
  ];
  return steps.filter((step) => typeof step === "string");
}

export const memberMove: Command = async (command) => {
  const { args, flags, path, io } = command;
  const requests = (args.length === 0 ? [""] : args).map(parseRequest);
  if (flags.string("data-dir") === "") {
    throw badArguments(
      "member move runs on a member's host, and requires that member's --data-dir",
    );
  }
  const given = [...URL_FLAGS, "wal-dir"].filter((name) => flags.changed(name));
  const empty = given.find((name) => flags.string(name) === "");
  if (empty !== undefined) throw badArguments(`--${empty} must not be empty`);
  await checkOutputFormat(command);
  const { applied, named, all = [] } = chooseContexts(withEnvironment(path, flags, io), io.env);
  const urlFlags = URL_FLAGS.filter((name) => flags.changed(name));
  const result = await withOffline((offline) =>
    offline.moveMembers({
      dataDir: resolve(flags.string("data-dir")),
      walDir: flags.changed("wal-dir") ? resolve(flags.string("wal-dir")) : undefined,
      requests,
      allowsPlaintext: flags.bool("allow-plaintext"),
      urlFlags: Object.fromEntries(urlFlags.map((name) => [name, flags.string(name)])),
    }),
  );
  const context = await updateContext(command, applied, result);
  // The directory selects the cluster, so the current context is its own only if it had a moved endpoint.
  const isAmbiguous = all.length > 1 && applied !== undefined && named === undefined;
  const next = nextSteps(result, isAmbiguous ? (context ?? "CONTEXT") : undefined);
  const members = result.moves.map(({ id, name, peerURLs, isListed }) => ({
    id,
    name,
    peerURLs,
    listed: isListed,
  }));
  return {
    kind: "listing",
    lines: () => [
      ...members.map(({ name, peerURLs, listed }) =>
        listed
          ? `The member list has ${name} at ${peerURLs.join(",")}.`
          : `Recorded the move of ${name} to ${peerURLs.join(",")}.`,
      ),
      ...(context === undefined ? [] : [`Updated the endpoints of context ${context}.`]),
      ...(next.length === 0 ? [] : ["Next:", ...next.map((step) => `  - ${step}`)]),
    ],
    table: () => ({
      header: ["id", "name", "peer addrs", "listed"],
      rows: members.map(({ id, name, peerURLs, listed }) => [
        id,
        name,
        peerURLs.join(","),
        String(listed),
      ]),
    }),
    json: () => ({
      changed: result.changed || context !== undefined,
      members,
      context: context ?? null,
      next,
    }),
  };
};
