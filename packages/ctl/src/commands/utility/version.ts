import type { Command } from "../../command.ts";
import { markLineBreaks } from "../../io/escape.ts";
import { API_VERSION, ETCD_VERSION, VERSION } from "../../version.ts";
import { printResult } from "../shared/print-result.ts";

export const version: Command = async (context) => {
  const text =
    `${context.path[0].name} version: ${VERSION}\n` +
    `API version: ${API_VERSION}\n` +
    `etcd compatibility: ${ETCD_VERSION}`;
  const fields = { version: VERSION, apiVersion: API_VERSION, etcdCompatibility: ETCD_VERSION };
  await printResult(context, markLineBreaks(text), fields);
};
