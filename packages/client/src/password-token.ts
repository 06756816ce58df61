import { Auth, EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Client } from "./client.ts";

export interface Credentials {
  readonly name: string;
  readonly password: string;
}

/**
 * Exchanges a user name and password for a token, for use in `ClientOptions.authToken`. If authentication is
 * disabled, ignores the credentials and returns undefined, as etcd's clients do.
 */
export async function passwordToken(
  client: Client,
  credentials: Credentials,
  timeoutMs: number,
): Promise<string | undefined> {
  try {
    const options = { withoutToken: true, timeoutMs };
    const { token } = await client.call(Auth.authenticate, { ...credentials }, options);
    return token;
  } catch (error) {
    if (error instanceof EtcdError && error.is(EtcdErrors.authNotEnabled)) return undefined;
    throw error;
  }
}
