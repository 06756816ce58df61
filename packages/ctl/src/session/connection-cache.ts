/** Lets the commands of a shell share connections and logins. */
import type { Client, ClientOptions } from "@kvorum/client";
import { readAuthentication } from "../connection/client-options.ts";
import type { Probe } from "../contexts/probe.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import { CONTEXT_FLAGS } from "../grammar/global-flags.ts";
import type { Io } from "../io/io.ts";
import type { ContextRoute } from "./context-route.ts";

type Authentication = Awaited<ReturnType<typeof readAuthentication>>;

/** The part of a session that can outlive a command. */
export interface Connection extends Pick<Authentication, "login"> {
  readonly getOwn?: ContextRoute["getOwn"] | undefined;
  readonly isLearned?: (endpoint: string) => boolean;
  readonly getEndpoints: () => readonly string[];
  /** Returns false once a command has redirected the client. */
  readonly isIntact: () => boolean;
  readonly verifies: (endpoint: string) => boolean;
  readonly client: Client;
  /** Connects to an endpoint of any cluster, without the password or token. The caller must close the probe. */
  readonly openProbe?: ((endpoint: string) => Promise<Probe>) | undefined;
  readonly createExtra: (overrides?: Partial<ClientOptions>) => Client;
  readonly checkWritable: () => Promise<void>;
  readonly close: () => void;
}

/** A script that gives each line other flags must not keep a connection and a password for each. */
export const CACHE_ENTRIES_MAX = 8;

/** Adds an entry. Removes and returns the oldest one if the map is then too large. */
function addBounded<T>(map: Map<string, T>, key: string, value: T): T | undefined {
  map.set(key, value);
  if (map.size <= CACHE_ENTRIES_MAX) return undefined;
  const [oldestKey, oldest] = map.entries().next().value!;
  map.delete(oldestKey);
  return oldest;
}

export class ConnectionCache {
  readonly #connections = new Map<string, Connection>();
  readonly #logins = new Map<string, Authentication & { readonly token: string | undefined }>();

  has(key: string): boolean {
    return this.#connections.has(key);
  }

  /** Removes an idle connection from the cache, and returns it. */
  take(key: string): Connection {
    const connection = this.#connections.get(key)!;
    this.#connections.delete(key);
    return connection;
  }

  /** Keeps a connection for the next command, unless the last one has closed or redirected its client. */
  release(key: string, connection: Connection): void {
    const isIntact = !connection.client.isClosed && connection.isIntact();
    if (isIntact) addBounded(this.#connections, key, connection)?.close();
    else connection.close();
  }

  /** Like `readAuthentication`, but reuses the password and the token of the last successful login. */
  async authenticate(flags: FlagValues, io: Io): Promise<Authentication> {
    const key = JSON.stringify(CONTEXT_FLAGS.map((flag) => flags.text(flag)));
    const cached = this.#logins.get(key);
    const authentication = cached ?? (await readAuthentication(flags, io));
    const { authToken: logIn } = authentication;
    if (logIn === undefined) return authentication;
    const unused = cached === undefined ? [] : [cached.token];
    const authToken: typeof logIn = async (client, endpoint) => {
      if (unused.length > 0) return unused.pop();
      // If the password has changed, the next command must ask for it again.
      this.#logins.delete(key);
      const token = await logIn(client, endpoint);
      addBounded(this.#logins, key, { ...authentication, token });
      return token;
    };
    return { ...authentication, authToken };
  }

  [Symbol.dispose](): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }
}
