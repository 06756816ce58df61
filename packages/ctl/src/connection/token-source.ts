/** The source of auth tokens: a flag, or a user name and password that the server exchanges for a token. */
import { type ClientOptions, type Credentials, passwordToken } from "@kvorum/client";
import { badArguments } from "../ctl-error.ts";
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
      throw badArguments(text);
    }
    const [typed = ""] = await promptPasswords(io, [prompt]);
    return { name: user, password: typed };
  }
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}

export type Login = Credentials | { readonly token: string };

/** Returns undefined if requests need no token. `prompt` is shown if the password is missing. */
export async function readLogin(
  flags: FlagValues,
  io: Io,
  prompt: string,
): Promise<Login | undefined> {
  const token = flags.string("auth-jwt-token");
  if (token !== "") return { token };
  const credentials = await readCredentials(flags, io, prompt);
  if (credentials?.password !== "") return credentials;
  // etcdctl ignores a user without a password too, but a script with an unset variable should learn of it.
  if (flags.string("cert") !== "") {
    io.err(
      "Warning: --user has an empty password and is ignored; the client certificate identifies you\n",
    );
  }
  return undefined;
}

export function createTokenSource(login: Login, flags: FlagValues): ClientOptions["authToken"] {
  if ("token" in login) return () => Promise.resolve(login.token);
  const dialMs = flags.milliseconds("dial-timeout");
  // A login on a new connection takes up to eight round trips, which the default dial timeout allows only within a region.
  const commandMs = flags.milliseconds("command-timeout");
  const timeoutMs = flags.changed("dial-timeout") ? dialMs : Math.max(dialMs, commandMs);
  return (client, endpoint) => passwordToken(client, login, timeoutMs, endpoint);
}
