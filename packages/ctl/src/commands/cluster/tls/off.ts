/** `cluster tls off`: returns the members to their own plaintext settings. */
import type { Command } from "../../../command.ts";
import { listNames } from "../../../diagnosis/added-names.ts";
import {
  beginChange,
  inspectHosts,
  listSecureEndpoints,
  recordMode,
  refusal,
  requireHealthy,
} from "./mode-change.ts";
import { getMode, listUpdates, modeCommand } from "./route.ts";

export const tlsOff: Command = async (command) => {
  const state = await beginChange(command);
  const { members } = state;
  const closed = members.filter((member) => getMode(member) === "required");
  if (closed.length > 0) {
    throw refusal(
      `TLS is required on ${listNames(closed)}; run this first, and restart the members: ${modeCommand("allow")}`,
    );
  }
  const edited = members.filter(({ about }) => about?.tls?.hasOwnTls);
  if (edited.length > 0) {
    throw refusal(
      `the settings of ${listNames(edited)} have https:// URLs: change them to http://, and restart the members`,
    );
  }
  const updates = listUpdates(members, "http");
  if (updates.length > 0)
    throw refusal(`the members still dial each other with TLS: ${updates.join(" && ")}`);
  if ((await listSecureEndpoints(await command.session())).length > 0) {
    throw refusal(
      "this command itself uses TLS: give http:// endpoints, which shows that you keep your access",
    );
  }
  requireHealthy(state);
  return recordMode(await inspectHosts(command, state), "off");
};
