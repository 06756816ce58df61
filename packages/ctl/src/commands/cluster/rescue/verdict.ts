/** Says which member is the newest, what may be missing, and what to do next. */
import { plain } from "../../../diagnosis/findings-text.ts";
import { shellWord } from "../../../host/shell-word.ts";

/** "m1", "m1 and m2", "m1, m2 and m3". */
export function listed(names: readonly string[]): string {
  const all = names.map(plain);
  const last = all.pop() ?? "";
  return all.length === 0 ? last : `${all.join(", ")} and ${last}`;
}

export interface Verdict {
  readonly newest: { readonly name: string; readonly revision: number };
  /** Voting members whose data is not there. */
  readonly lost: readonly string[];
  /** True if the lost members were enough to confirm a write. */
  readonly mayLackWrites: boolean;
}

export function verdictLines({ newest, lost, mayLackWrites }: Verdict): readonly string[] {
  const name = plain(newest.name);
  if (lost.length === 0) return [`${name} has the newest data, and no member is lost.`];
  return [
    `${name} has the newest data. Lost: ${listed(lost)}.`,
    mayLackWrites
      ? `Writes after revision ${newest.revision} may be missing: those that only lost members had confirmed.`
      : "No write that the cluster has confirmed is missing.",
  ];
}

export interface Start {
  readonly name: string;
  readonly dataDir: string;
  readonly clientUrls: readonly string[];
}

/** The commands after a rescue. */
export function nextLines({ name, dataDir, clientUrls }: Start): readonly string[] {
  const endpoints =
    clientUrls.length === 0 ? "" : ` --endpoints=${shellWord(clientUrls.join(","))}`;
  return [
    `Start ${plain(name)} with its flags or its service, as before:`,
    `  kvorum --name ${shellWord(name)} --data-dir ${shellWord(dataDir)} …`,
    "Then add new members, one after the other. This prints the line that starts one on its machine:",
    `  kvorumctl${endpoints} member invite`,
  ];
}
