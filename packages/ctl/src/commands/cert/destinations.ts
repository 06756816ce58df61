/** The places where `cert issue` stores its result: a directory, or the files of a context. */
import { lstat } from "node:fs/promises";
import { join } from "node:path";
import { contextsPath } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { includesCa, parseBundle } from "../../contexts/ca-bundle.ts";
import { chooseContexts } from "../../contexts/choose-context.ts";
import {
  ContextCredentials,
  PRIVATE_MODE,
  PUBLIC_MODE,
  readIfPresent,
} from "../../contexts/context-credentials.ts";
import { badArguments, commandError, ioError } from "../../ctl-error.ts";
import { parseCallerCertificate } from "../../diagnosis/caller-certificate.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { writeFiles } from "../../io/write-files.ts";
import { withEnvironment } from "../../session/session.ts";
import type { Issued } from "./sign.ts";

export interface Destination {
  readonly user: string;
  /** A path is empty if the file is not written. */
  readonly paths: { readonly cacert: string; readonly cert: string; readonly key: string };
  /** The name of the context that uses the files. */
  readonly context?: string;
  readonly store: (issued: Issued, privateKey: string) => Promise<void>;
}

/** Maps a user name to a file name that stays in its directory and differs from those of other users and of the CA. */
export function fileStem(user: string): string {
  const unsafe = /^ca$/i.test(user) ? /^./g : /^[.-]|-(?=key$)|[^\w.@+-]/giu;
  return user.replaceAll(unsafe, (text) =>
    Buffer.from(text).toString("hex").replaceAll(/../g, "%$&"),
  );
}

async function checkReplaceable(path: string, mayOverwrite: boolean): Promise<void> {
  const entry = await lstat(path).catch(() => undefined);
  if (entry?.isDirectory() === true) throw ioError(`${path} is a directory`);
  if (entry === undefined || mayOverwrite) return;
  const text = `${path} exists, so nothing was written; use --force to overwrite it, or another --output-dir`;
  throw ioError(text);
}

export async function directoryDestination(user: string, flags: FlagValues): Promise<Destination> {
  const directory = flags.string("output-dir") || ".";
  const force = flags.bool("force");
  // The key of a signing request stays with its author.
  const hasKey = !flags.changed("csr");
  const paths = {
    cacert: join(directory, "ca.pem"),
    cert: join(directory, `${fileStem(user)}.pem`),
    key: hasKey ? join(directory, `${fileStem(user)}-key.pem`) : "",
  };
  for (const path of [paths.cert, paths.key]) await checkReplaceable(path, force);
  const store: Destination["store"] = async ({ certificate, trustedCas }, privateKey) => {
    // Several users can share a directory, and with it the CA file.
    const hasCas = (await readIfPresent(paths.cacert)) === trustedCas;
    const files = [
      { path: hasCas ? "" : paths.cacert, content: trustedCas, mode: PUBLIC_MODE },
      { path: paths.key, content: privateKey, mode: PRIVATE_MODE },
      { path: paths.cert, content: certificate, mode: PUBLIC_MODE },
    ].filter(({ path }) => path !== "");
    for (const { path } of files) await checkReplaceable(path, force);
    await writeFiles(files);
  };
  return { user, paths, store };
}

/** Returns the files of the context that applies to the command, if there is one. */
export async function appliedCredentials({
  path,
  flags,
  io,
}: CommandContext): Promise<ContextCredentials | undefined> {
  const { applied } = chooseContexts(withEnvironment(path, flags, io), io.env);
  const file = contextsPath(io.env);
  return applied === undefined || file === undefined
    ? undefined
    : new ContextCredentials(file, applied);
}

async function checkSameCluster(
  { name, paths }: ContextCredentials,
  issued: Issued,
): Promise<void> {
  const known = parseBundle(await readIfPresent(paths.cacert));
  if (known.length === 0 || parseBundle(issued.trustedCas).some((ca) => includesCa(known, ca))) {
    return;
  }
  const cause = `context ${name} trusts none of the signer's CAs, so it may belong to another cluster`;
  throw commandError(`${cause}; if the CA was rotated, use --force`);
}

/** `requested` defaults to the user of the context's certificate. */
export async function contextDestination(
  command: CommandContext,
  requested: string | undefined,
): Promise<Destination> {
  const credentials = await appliedCredentials(command);
  if (credentials === undefined) {
    throw badArguments("--update-context: no context is in use; select one with --context");
  }
  const { name, paths } = credentials;
  if (paths.cert === "" || paths.key === "") {
    throw badArguments(
      `context ${name} has no certificate files; use --output-dir, then "context add" with --cert and --key`,
    );
  }
  const force = command.flags.bool("force");
  const previous = parseCallerCertificate(await credentials.readCertificate());
  const user = requested ?? previous?.user ?? "";
  if (user === "") throw badArguments(`cannot read a user from ${paths.cert}; name the user`);
  if (previous !== undefined && previous.user !== user && !force) {
    throw badArguments(
      `context ${name} has a certificate for ${previous.user}; use --force to replace it with one for ${user}`,
    );
  }
  if (previous?.isClusterIssued === false && !force) {
    throw badArguments(
      `the cluster did not issue ${paths.cert}, which may be in use elsewhere; use --output-dir, or --force to overwrite it and its key`,
    );
  }
  const store: Destination["store"] = async (issued, key) => {
    if (!force) await checkSameCluster(credentials, issued);
    await credentials.updateCas(
      issued.trustedCas,
      previous?.isClusterIssued === true ? previous.x509 : undefined,
    );
    await credentials.replaceKeyPair({ cert: issued.certificate, key });
  };
  return { user, paths, context: name, store };
}
