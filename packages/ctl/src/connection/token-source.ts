/** The source of auth tokens: a flag, or a name and a password that the server exchanges for a token. */
import { type ClientOptions, type Credentials, passwordToken } from "@kvorum/client";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { MILLISECOND } from "../go/duration.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Host } from "../host/host.ts";
import { askPasswords } from "./password.ts";

/** Reads name and password from the flags; undefined without a user. Asks for a missing password. */
async function credentialsOf(
  flags: FlagValues,
  host: Host,
  question: string,
): Promise<Credentials | undefined> {
  const user = flags.string("user");
  if (user === "") return undefined;
  const password = flags.string("password");
  if (password !== "") return { name: user, password };
  const colon = user.indexOf(":");
  if (colon < 0) {
    // An empty password would run the command as the certificate's user, or as nobody.
    if (host.stdin.readableEnded) {
      const text =
        "stdin was the file, so it cannot give the password; use --password or ETCDCTL_PASSWORD";
      throw new CtlError(ExitCode.badArgs, text);
    }
    const [typed = ""] = await askPasswords(host, [question]);
    return { name: user, password: typed };
  }
  return { name: user.slice(0, colon), password: user.slice(colon + 1) };
}

/** Returns undefined when calls need no token. `question` is the prompt for a missing password. */
export async function tokenSource(
  flags: FlagValues,
  host: Host,
  question: string,
): Promise<ClientOptions["authToken"]> {
  const token = flags.string("auth-jwt-token");
  if (token !== "") return () => Promise.resolve(token);
  const credentials = await credentialsOf(flags, host, question);
  if (credentials === undefined || credentials.password === "") return undefined;
  const timeoutMs = flags.number("dial-timeout") / MILLISECOND;
  return (client) => passwordToken(client, credentials, timeoutMs);
}
