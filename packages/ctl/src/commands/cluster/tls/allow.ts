/** `cluster tls allow`: gives the members certificates, and has them accept TLS beside plaintext. */
import { win32 } from "node:path";
import type { OwnCertificateFiles } from "@kvorum/server/offline";
import type { Command, CommandContext } from "../../../command.ts";
import { badArguments } from "../../../ctl-error.ts";
import { listNames } from "../../../diagnosis/added-names.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import { withOffline } from "../../../offline.ts";
import { hexId } from "../../../printers/table-data.ts";
import { expandCommand } from "../roll/member-command.ts";
import { ADMIN_USER, AdminContext } from "./admin-context.ts";
import type { MemberHost } from "./member-host.ts";
import {
  beginChange,
  type InspectedHost,
  inspectHosts,
  recordMode,
  refusal,
} from "./mode-change.ts";
import { getMode, toScheme } from "./route.ts";

const FILE_FLAGS = ["cert-file", "key-file", "trusted-ca-file"];
const FILE_FLAGS_TEXT = "--cert-file, --key-file and --trusted-ca-file";

function parseOwnFiles({
  flags,
}: CommandContext): ((member: MemberState) => OwnCertificateFiles) | undefined {
  if (!FILE_FLAGS.some((name) => flags.changed(name))) return undefined;
  const paths = FILE_FLAGS.map((name) => flags.string(name));
  // Windows' rule also accepts POSIX paths, and the hosts may run either system.
  if (!paths.every((path) => win32.isAbsolute(path))) {
    throw badArguments(`${FILE_FLAGS_TEXT} must all be absolute paths on the members' hosts`);
  }
  if (flags.changed("admin-context"))
    throw badArguments("--admin-context and --cert-file cannot be combined");
  return (member) => {
    const [cert = "", key = "", cas = ""] = expandCommand(paths, member).argv;
    return { "cert-file": cert, "key-file": key, "trusted-ca-file": cas };
  };
}

/** Members that already serve TLS determine the CA. */
function chooseSigner(hosts: readonly InspectedHost[]): InspectedHost {
  const serving = hosts.find(({ host }) => getMode(host.member) !== "off");
  const signers = hosts.filter(({ isSigner }) => isSigner);
  const signer =
    serving === undefined
      ? (signers[0] ?? hosts.find(({ host }) => !host.member.isLearner))
      : signers.find(({ trustedCas }) => trustedCas === serving.trustedCas);
  if (signer !== undefined) return signer;
  throw refusal(
    "no member holds the key of the CA that is in use: turn TLS off, restart the members, and start over",
  );
}

async function createRequest(host: MemberHost) {
  const { id, name, peerUrls, clientUrls, about } = host.member;
  const urls = [...peerUrls, ...clientUrls, ...(about?.listeners ?? []).map(({ url }) => url)];
  return { id: hexId(id), name, urls, ...(await host.run("request", { name })) };
}

/** Resolves to a line for each change. A member that runs without TLS always gets a new certificate, because nothing has renewed an earlier one. */
async function issueCertificates(
  command: CommandContext,
  hosts: readonly InspectedHost[],
): Promise<string[]> {
  const applicants = hosts
    .map(({ host }) => host)
    .filter(({ member }) => getMode(member) === "off");
  if (applicants.length === 0 && !command.flags.changed("admin-context")) return [];
  const signer = chooseSigner(hosts);
  const context = new AdminContext(command);
  const hasContext = await context.exists(signer.isSigner ? signer.trustedCas : "");
  const members = [];
  for (const host of applicants) members.push(await createRequest(host));
  const { privateKey: key, csr } = await withOffline((offline) =>
    offline.createClientKey(ADMIN_USER),
  );
  const admin = { user: ADMIN_USER, csr: Buffer.from(csr).toString("base64") };
  const { trustedCas, ...signed } = await signer.host.run("sign", { members, admin });
  for (const [i, host] of applicants.entries()) {
    await host.run("install", { certificate: signed.members[i]!, trustedCas });
  }
  if (!hasContext) {
    const urls = hosts.flatMap(({ host: { member } }) =>
      member.isLearner ? [] : member.clientUrls,
    );
    const endpoints = toScheme(urls, "https").filter((url) => url.startsWith("https:"));
    await context.create({ cacert: trustedCas, cert: signed.admin, key }, endpoints);
  }
  return [
    !signer.isSigner && `Created a CA, whose key is on ${signer.host.member.name}.`,
    applicants.length > 0 &&
      `Issued certificates for ${listNames(applicants.map(({ member }) => member))}.`,
    !hasContext &&
      `Created context ${context.name} for ${ADMIN_USER}, with the files in ${context.directory}.`,
  ].filter((line) => line !== false);
}

export const tlsAllow: Command = async (command) => {
  const getFiles = parseOwnFiles(command);
  const state = await beginChange(command);
  const hasCertificates = ({ isManaged }: { isManaged: boolean }): boolean =>
    state.members.some(({ about }) => about?.pki?.isManaged === isManaged);
  if (getFiles !== undefined && hasCertificates({ isManaged: true })) {
    throw refusal(`the members already use the cluster's CA: omit ${FILE_FLAGS_TEXT}`);
  }
  const hosts = await inspectHosts(command, state, getFiles);
  if (hosts.every(({ files }) => files !== undefined)) return recordMode(hosts, "allowed");
  if (hasCertificates({ isManaged: false }) || hosts.some(({ files }) => files !== undefined)) {
    throw refusal(`some members use your own certificates: give ${FILE_FLAGS_TEXT}`);
  }
  return recordMode(hosts, "allowed", await issueCertificates(command, hosts));
};
