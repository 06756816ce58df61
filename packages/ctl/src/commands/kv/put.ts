import { PutRequest } from "@kvorum/proto";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { DECODED_INPUT_MESSAGE, isDecodedOutput } from "../../kubernetes/decoded-text.ts";
import { parseAnyLeaseId } from "../../input/ids.ts";
import { unwrapParsed } from "../shared/arguments.ts";

const USAGE_ERROR = "put command needs 1 argument and input from stdin or 2 arguments";

/**
 * Builds the request for `put`, on the command line or in a transaction. `readValue` supplies the value if no
 * argument does.
 */
export async function buildPutRequest(
  args: readonly string[],
  flags: FlagValues,
  readValue: () => Promise<Uint8Array>,
): Promise<PutRequest> {
  const [key, argument] = args;
  if (key === undefined) throw badArguments(USAGE_ERROR);
  const ignoreValue = flags.bool("ignore-value");
  if (ignoreValue && args.length > 1) {
    throw badArguments("put command needs only 1 argument when 'ignore-value' is set");
  }
  if (args.length > 2) {
    throw badArguments("put takes one key and one value; quote text that has spaces");
  }
  let value = argument;
  if (value === undefined && !ignoreValue) {
    value = fromBytes(await readValue());
    if (value === "") throw badArguments(USAGE_ERROR);
  }
  if (isDecodedOutput(value ?? "")) throw badArguments(DECODED_INPUT_MESSAGE);
  const lease = parseAnyLeaseId(flags.string("lease"));
  return PutRequest.create({
    key: toBytes(key),
    value: toBytes(value ?? ""),
    lease: unwrapParsed(lease, "bad lease ID (%s), expecting ID in Hex"),
    prevKv: flags.bool("prev-kv"),
    ignoreValue,
    ignoreLease: flags.bool("ignore-lease"),
  });
}

function checkTtl(flags: FlagValues): void {
  if (flags.number("ttl") <= 0) {
    throw badArguments("--ttl must be at least 1s; omit it for a key that does not expire");
  }
  if (flags.changed("lease") || flags.bool("ignore-lease")) {
    throw badArguments("--ttl grants a new lease; omit --lease and --ignore-lease");
  }
}

export const put: Command = async (context) => {
  const { args, flags, io, session } = context;
  if (flags.changed("ttl")) checkTtl(flags);
  const readValue = async (): Promise<Uint8Array> => Buffer.concat(await io.stdin.toArray());
  const request = await buildPutRequest(args, flags, readValue);
  if (flags.changed("ttl")) return (await import("./put-with-ttl.ts")).putWithTtl(context, request);
  const { client, call } = await session();
  return { kind: "put", response: await call((options) => client.kv.put(request, options)) };
};
