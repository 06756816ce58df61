/** The source of auth tokens: a flag, or a user name and password that the server exchanges for a token. */
import { type ClientOptions, type Credentials, passwordToken } from "@kvorum/client";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { MILLISECOND } from "../go/duration.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { promptPasswords } from "./password.ts";

/** Reads the credentials from the flags, and prompts for a missing password. Returns undefined if no user is set. */
async function readCredentials(
  flags: FlagValues,
  io: Io,
  prompt: string,
): Promise<Credentials | undefined> {
  const user = flags.string("user");
  if (user === "") return undefined;
  const password = flags.string("password");
  if (password !== "") return { name: user, password };
  const colon = user.indexOf(":");
  if (colon < 0) {
    // With an empty password, the command would run as the certificate's user or unauthenticated.
    if (io.stdin.readableEnded) {
      const text =
        "cannot read the password from stdin, which was used for the input file; use --password or ETCDCTL_PASSWORD";
      throw new CtlError(ExitCode.badArgs, text);
    }
    const [typed = ""] = await promptPasswords(io, [prompt]);
    return { name: user, password: typed };
  }
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}

/** Returns undefined if requests need no token. `prompt` is shown if the password is missing. */
export async function createTokenSource(
  flags: FlagValues,
  io: Io,
  prompt: string,
): Promise<ClientOptions["authToken"]> {
  const token = flags.string("auth-jwt-token");
  if (token !== "") return () => Promise.resolve(token);
  const credentials = await readCredentials(flags, io, prompt);
  if (credentials === undefined || credentials.password === "") return undefined;
  const timeoutMs = flags.number("dial-timeout") / MILLISECOND;
  return (client) => passwordToken(client, credentials, timeoutMs);
}
