/** Names a client in messages, and in commands that can be pasted. */
import { formatKey } from "../../printers/format-key.ts";

/** Either part may be empty. */
export interface ClientName {
  readonly user: string;
  readonly address: string;
}

/** Returns "alice at 10.0.0.7", or the part that is known. */
export function formatClient({ user, address }: ClientName): string {
  const parts = [user, address].filter((part) => part !== "");
  return parts.map((part) => formatKey(Buffer.from(part))).join(" at ") || "an unknown client";
}

/** Returns the arguments by which `client list` and `client kill` select the client. */
export function clientSelector({ user, address }: ClientName): readonly string[] {
  return [...(user === "" ? [] : ["user", user]), ...(address === "" ? [] : ["address", address])];
}
