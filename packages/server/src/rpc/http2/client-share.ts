import type { Share } from "../../lib/fair-queue.ts";
import type { CallClient } from "../service.ts";

const PORT = /:\d+$/;

/** The transport does not know the user behind a token, so it groups connections by certificate, or else by host. */
export function getClientShare(client: CallClient): Share {
  return { user: client.certificateName ?? client.address.replace(PORT, ""), connection: client };
}
