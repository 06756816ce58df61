/** `cert save-ca`: writes the CA backup that `kvorum init --restore` takes. */
import { Certificates } from "@kvorum/proto";
import { shellQuote } from "@kvorum/proto/text";
import type { Command } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { shortFingerprint } from "../../diagnosis/cluster-pki.ts";
import { ExitCode } from "../../exit-codes.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { tryStat } from "../../io/file-identity.ts";
import { badArguments } from "../shared/arguments.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";
import { findSignerEndpoint } from "./sign.ts";

const PUBLIC_KEY = /^\s*age1[0-9a-z]+\s*$/;

async function checkDestination(file: string, force: boolean): Promise<void> {
  const existing = await tryStat(file);
  if (file === "-" || /^\w+:\/\//.test(file) || existing?.isFile() === false) {
    throw badArguments("cert save-ca writes a regular local file; name one, such as ca.age");
  }
  if (existing === undefined || force) return;
  throw new CtlError(ExitCode.error, `${file} already exists; use --force to overwrite it`);
}

export const certSaveCa: Command = async (context) => {
  const { args, flags } = context;
  const [file] = args;
  if (!file || args.length > 1) throw badArguments("cert save-ca takes one file name");
  const recipients = [...flags.strings("recipients")];
  // The signer validates the keys. This check keeps a secret key from being sent to it.
  if (recipients.length === 0 || !recipients.every((text) => PUBLIC_KEY.test(text))) {
    throw badArguments(
      '--recipients needs an age public key (age1...); "age-keygen -o KEYFILE" prints a new one',
    );
  }
  await checkOutputFormat(context);
  await checkDestination(file, flags.bool("force"));
  const session = await context.session();
  const target = { endpoint: await findSignerEndpoint(session), retry: "repeatable" } as const;
  const saved = await withUnsupportedMessage(
    session.call((options) =>
      session.client.call(Certificates.saveCa, { recipients }, { ...options, ...target }),
    ),
    "the signer cannot save the CA: upgrade it to Kvorum 0.6.0 or later",
  );
  await AtomicFile.write(file, (output) => output.append(saved.file));
  const lines = [
    `Saved CA ${shortFingerprint(saved.ca)} to ${file}. Keep it off the members, and save it again after "cert rotate-ca".`,
    `To recover: kvorum init --restore SNAPSHOT_OR_URL --ca-backup ${shellQuote(file)} --identity KEYFILE`,
  ];
  return resultReport(lines, { file, ca: saved.ca, recipients });
};
