/** `cert issue-member`: creates a member's certificate that outlives its data directory. */
import { resolve } from "node:path";
import { Certificates } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import { formatZonedTime } from "@kvorum/proto/time";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { withOffline } from "../../offline.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";
import { callSigner } from "../shared/signers.ts";
import { directoryDestination } from "./destinations.ts";
import { checkRequestFlags, findSignerEndpoint, type Issued, prepareRequest } from "./sign.ts";

interface MemberRequest {
  readonly name: string;
  readonly hosts: string[];
  readonly csr: Uint8Array;
  readonly ttlSeconds: number;
}

async function sign(context: CommandContext, request: MemberRequest): Promise<Issued> {
  const dataDir = context.flags.string("data-dir");
  if (dataDir !== "") {
    return withOffline((offline) => offline.issueMemberCertificate({ ...request, dataDir }));
  }
  const session = await context.session();
  const { ttlSeconds: ttl, ...subject } = request;
  const endpoint = await findSignerEndpoint(session);
  return callSigner(session, endpoint, Certificates.issueMember, { ...subject, ttl });
}

export const certIssueMember: Command = async (context) => {
  const { args, flags } = context;
  const [name = ""] = args;
  const hosts = [...flags.strings("hosts")];
  if (args.length !== 1 || name === "") {
    throw badArguments("cert issue-member takes one member name");
  }
  if (hosts.length === 0) {
    throw badArguments(
      "cert issue-member requires --hosts, with the hosts of the member's peer and client URLs",
    );
  }
  checkRequestFlags(flags);
  await checkOutputFormat(context);
  const { paths, store } = await directoryDestination(name, flags);
  const { privateKey, ...request } = await prepareRequest(flags, name);
  const issued = await sign(context, { name, hosts, ...request });
  await store(issued, privateKey);
  const [cacert, cert] = [resolve(paths.cacert), resolve(paths.cert)];
  const key = paths.key === "" ? null : resolve(paths.key);
  const usage = ["", "peer-"].map(
    (side) =>
      `  --${side}cert-file ${shellQuote(cert)} --${side}key-file ${shellQuote(key ?? "KEY")} ` +
      `--${side}trusted-ca-file ${shellQuote(cacert)} --${side}client-cert-auth`,
  );
  return resultReport(
    [
      `Issued a certificate for member ${name}, valid until ${formatZonedTime(issued.expires)}. It is not renewed.`,
      "Keep the files outside the member's data directory, and start it with:",
      ...usage,
    ],
    {
      changed: true,
      name,
      hosts,
      expires: new Date(issued.expires).toISOString(),
      cacert,
      cert,
      key,
    },
  );
};
