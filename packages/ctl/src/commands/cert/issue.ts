/** `cert issue`: creates a client certificate for a user. */
import { resolve } from "node:path";
import { Auth, EtcdErrors, hasStatus } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { formatZonedTime } from "@kvorum/proto/time";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { withOffline } from "../../offline.ts";
import type { Listing } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { contextDestination, type Destination, directoryDestination } from "./destinations.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";
import {
  checkRequestFlags,
  findSignerEndpoint,
  prepareRequest,
  type Issued,
  signAt,
  type SigningRequest,
} from "./sign.ts";

function checkArguments({ args, flags }: CommandContext): void {
  const isUserOptional = flags.bool("update-context");
  if (args.length > 1 || args[0] === "" || (args.length === 0 && !isUserOptional)) {
    throw badArguments("cert issue takes one user name");
  }
  checkRequestFlags(flags);
  const conflicting = ["output-dir", "csr"].find((name) => flags.changed(name));
  if (flags.bool("update-context") && conflicting !== undefined) {
    throw badArguments(`--update-context and --${conflicting} cannot be combined`);
  }
}

/** A certificate for a misspelled user would connect, and then be denied everything. */
async function checkUserExists({ client, call }: Session, name: string): Promise<void> {
  try {
    await call((options) => client.call(Auth.userGet, { name }, options));
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.userNotFound)) throw error;
    const { enabled } = await call((options) => client.call(Auth.authStatus, {}, options));
    if (!enabled) return;
    const remedy = kvorumctl("user add", [name], { "no-password": true });
    throw commandError(`user ${name} does not exist; create it first: ${remedy}`);
  }
}

async function sign(context: CommandContext, request: SigningRequest): Promise<Issued> {
  const dataDir = context.flags.string("data-dir");
  if (dataDir !== "") {
    const issued = await withOffline((offline) =>
      offline.issueClientCertificate({ ...request, dataDir }),
    );
    if (request.user !== "root") {
      context.io.err("Warning: with --data-dir, the user is not checked to exist\n");
    }
    return issued;
  }
  const session = await context.session();
  const endpoint = await findSignerEndpoint(session);
  await checkUserExists(session, request.user);
  return signAt(session, endpoint, request);
}

function issueReport({ user, paths, context }: Destination, { expires }: Issued): Listing {
  const files = Object.entries(paths).filter(([, path]) => path !== "");
  const usage =
    context === undefined
      ? `Use it with: ${files.map(([flag, path]) => `--${flag} ${shellQuote(path)}`).join(" ")}`
      : `Updated the files of context ${context}.`;
  const absolute = (path: string): string | null => (path === "" ? null : resolve(path));
  return resultReport(
    [`Issued a certificate for ${user}, valid until ${formatZonedTime(expires)}.`, usage],
    {
      changed: true,
      user,
      expires: new Date(expires).toISOString(),
      cacert: absolute(paths.cacert),
      cert: absolute(paths.cert),
      key: absolute(paths.key),
      context: context ?? null,
    },
  );
}

export const certIssue: Command = async (context) => {
  const { args, flags } = context;
  checkArguments(context);
  await checkOutputFormat(context);
  const destination = flags.bool("update-context")
    ? await contextDestination(context, args[0])
    : await directoryDestination(args[0] ?? "", flags);
  const { user } = destination;
  const { privateKey, csr, ttlSeconds } = await prepareRequest(flags, user);
  const issued = await sign(context, { user, csr, ttlSeconds });
  await destination.store(issued, privateKey);
  return issueReport(destination, issued);
};
