/** `cert status`: shows the certificates of all members, the CAs and the progress of a rotation. */
import type { Command } from "../../command.ts";
import { badArguments, SilentExit } from "../../ctl-error.ts";
import { unfinishedRotation } from "../../diagnosis/cluster-pki.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { ExitCode } from "../../exit-codes.ts";
import { toMemberPki } from "../shared/signers.ts";
import { pkiViews } from "./rotation-plan.ts";
import { readStaleClients } from "./stale-clients.ts";
import { statusReport } from "./status-report.ts";
import { summarize } from "./status-summary.ts";

export const certStatus: Command = async ({ args, session, print }) => {
  if (args.length > 0) throw badArguments("cert status takes no arguments");
  const state = await (await openCollector(await session())).collect();
  const members = state.members.map(toMemberPki);
  const isRotating = unfinishedRotation(pkiViews(members)) !== undefined;
  const responsive = members.filter(({ problem }) => problem === undefined);
  const stale = await readStaleClients(await session(), isRotating ? responsive : []);
  const summary = summarize(state, stale);
  await print(statusReport(summary));
  if (summary.needsAttention) throw new SilentExit(ExitCode.attention);
};
