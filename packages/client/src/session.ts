import { Session as GenericSession } from "./concurrency/session.ts";
import type { Namespace } from "./namespace.ts";
import type { KeyspaceClient } from "./rpc/keyspace-client.ts";

/** A lease that is kept alive while its owner runs. Its `client` is the namespace that created it. */
export type Session<Client extends KeyspaceClient = Namespace> = GenericSession<Client>;
export const Session: typeof GenericSession = GenericSession;
