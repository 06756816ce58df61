import type { Command } from "../../command.ts";
import { multiline } from "../../host/escape.ts";
import { API_VERSION, ETCD_VERSION, VERSION } from "../../version.ts";
import { say } from "../shared/print-result.ts";

export const version: Command = async (context) => {
  const text =
    `${context.path[0].name} version: ${VERSION}\n` +
    `API version: ${API_VERSION}\n` +
    `etcd compatibility: ${ETCD_VERSION}`;
  const facts = { version: VERSION, apiVersion: API_VERSION, etcdCompatibility: ETCD_VERSION };
  await say(context, multiline(text), facts);
  return undefined;
};
