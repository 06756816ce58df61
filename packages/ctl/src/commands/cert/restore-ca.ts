/** `cert restore-ca`: makes a member a signer with the CA backup, when no signer is left. */
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import type { RestoredSigner } from "@kvorum/server/offline";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { shortFingerprint } from "../../diagnosis/cluster-pki.ts";
import { checkIdentityFlag, readIdentities } from "../../input/identities.ts";
import { withOffline } from "../../offline.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";

function describe(
  { changed, name, ca, clientUrls, isRotating }: RestoredSigner,
  dataDir: string,
): string[] {
  const admin = {
    endpoints: clientUrls || "CLIENT_URL",
    cacert: "admin/ca.pem",
    cert: "admin/root.pem",
    key: "admin/root-key.pem",
  };
  return [
    `${name} is ${changed ? "now" : "already"} a signer with CA ${shortFingerprint(ca)}. While it runs, it renews the certificates of all running members.`,
    "If your own certificate is lost or expired:",
    `  ${kvorumctl("cert issue", ["root"], { "data-dir": dataDir, "output-dir": "admin" })}`,
    `  ${kvorumctl("context add", ["admin"], admin).standalone()}`,
    `  ${kvorumctl("context use", ["admin"]).standalone()}`,
    `Then find the remaining steps${isRotating ? ", including those of the unfinished CA rotation" : ""}: ${kvorumctl("doctor").standalone()}`,
  ];
}

export const certRestoreCa: Command = async (context) => {
  const { args, flags, io } = context;
  const [file] = args;
  if (!file || args.length > 1) throw badArguments("cert restore-ca takes one file name");
  const dataDir = flags.string("data-dir");
  if (dataDir === "") {
    throw badArguments(
      "cert restore-ca runs on a member's host; name its directory with --data-dir",
    );
  }
  checkIdentityFlag(context, file);
  await checkOutputFormat(context);
  const signer = await withOffline((offline) => {
    const input = {
      name: file === "-" ? "stdin" : file,
      getIdentities: () => readIdentities(context),
    };
    const read = async (): Promise<Buffer> => {
      const bytes = await offline.readKeyFile("the CA backup", file, () => io.stdin);
      return buffer(offline.decryptFile(Readable.from([bytes]), input));
    };
    return offline.restoreSigner({ dataDir, name: input.name, read });
  });
  const { changed, name, ca } = signer;
  return resultReport(describe(signer, dataDir), { changed, name, ca });
};
