/** `cert save-ca`: writes the CA backup that `kvorum init --restore` takes. */
import { Certificates } from "@kvorum/proto";
import { shellQuote, toUtf8 } from "@kvorum/proto/text";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { shortFingerprint } from "../../diagnosis/cluster-pki.ts";
import { parseRecipientLists } from "../../input/recipients.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { tryStat } from "../../io/file-identity.ts";
import { withOffline } from "../../offline.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";
import { callSigner } from "../shared/signers.ts";
import { findSignerEndpoint } from "./sign.ts";

async function readRecipients({ flags, io }: CommandContext): Promise<string[]> {
  const recipients = await parseRecipientLists(io, "--recipients", flags.strings("recipients"));
  for (const path of flags.strings("recipients-file")) {
    const bytes = await withOffline((offline) =>
      offline.readKeyFile("--recipients-file", path, () => io.stdin),
    );
    recipients.push(...(await parseRecipientLists(io, path, [toUtf8(bytes).toString()])));
  }
  if (recipients.length > 0) return [...new Set(recipients)];
  throw badArguments(
    '--recipients needs an age public key (age1...); "age-keygen -o KEYFILE" prints a new one',
  );
}

async function checkDestination(file: string, force: boolean): Promise<void> {
  const existing = await tryStat(file);
  if (file === "-" || /^\w+:\/\//.test(file) || existing?.isFile() === false) {
    throw badArguments("cert save-ca writes a regular local file; name one, such as ca.age");
  }
  if (existing === undefined || force) return;
  throw commandError(`${file} already exists; use --force to overwrite it`);
}

export const certSaveCa: Command = async (context) => {
  const { args, flags } = context;
  const [file] = args;
  if (!file || args.length > 1) throw badArguments("cert save-ca takes one file name");
  const recipients = await readRecipients(context);
  await checkOutputFormat(context);
  await checkDestination(file, flags.bool("force"));
  const session = await context.session();
  const endpoint = await findSignerEndpoint(session);
  const saved = await callSigner(session, endpoint, Certificates.saveCa, { recipients });
  const bytes = flags.bool("armor")
    ? await withOffline((offline) => offline.addArmor(saved.file))
    : saved.file;
  await AtomicFile.write(file, (output) => output.append(bytes));
  const lines = [
    `Saved CA ${shortFingerprint(saved.ca)} to ${file}. Keep it off the members, and save it again after "cert rotate-ca".`,
    `To recover: kvorum init --restore SNAPSHOT_OR_URL --ca-backup ${shellQuote(file)} --identity KEYFILE`,
  ];
  return resultReport(lines, { file, ca: saved.ca, recipients });
};
