/** `cert add-signer`: gives the CA key to a member. */
import type { Command } from "../../command.ts";
import { hexId } from "../../printers/table-data.ts";
import { singleArgument } from "../shared/arguments.ts";
import { addSigner, findSigners, noSignerError, readMemberPki } from "../shared/signers.ts";
import { findMember } from "./find-member.ts";
import { checkOutputFormat, resultReport } from "../shared/result.ts";

export const certAddSigner: Command = async (context) => {
  const argument = singleArgument(context.args, "cert add-signer takes one member name or ID");
  await checkOutputFormat(context);
  const session = await context.session();
  const members = await readMemberPki(session);
  if (findSigners(members).length === 0) throw noSignerError(members);
  const { id, name } = findMember(members, argument);
  const changed = await addSigner(session, members, id);
  const text = `${name} is ${changed ? "now" : "already"} a signer`;
  return resultReport([text], { changed, name, id: hexId(id) });
};
