/** The checks of arguments that the recipes share. Each runs before the recipe has sent or changed anything. */
import type { Bytes } from "@kvorum/proto";
import type { KeyspaceClient } from "../rpc/keyspace-client.ts";
import { checkBytes, checkCallOptions } from "../transport/check-argument.ts";

/** The options of a recipe that creates its own session. */
export const SESSION_OPTIONS: readonly string[] = ["ttlSeconds", "graceSeconds"];

/** `own` names the options other than the timeout and the signal. */
export function checkWaitOptions(options: unknown, ...own: readonly string[]): void {
  checkCallOptions(options, ["timeoutMs", "signal", "parent", ...own]);
}

export function checkName(name: Bytes): Bytes {
  checkBytes("name", name);
  return name;
}

export function checkClient(client: KeyspaceClient): KeyspaceClient {
  if (client?.kv !== undefined) return client;
  throw new TypeError("this recipe takes a client or a namespace, such as `session.client`");
}
