import { sanitize } from "../../diagnosis/format-findings.ts";

/** `--auto-join` undoes a removal, and a listed member that never responds prevents a later bootstrap or restore. */
export function formatRejoinWarning(name: string): string {
  return (
    `Warning: with --auto-join, ${sanitize(name)} keeps running without serving, and joins again at its next start; ` +
    "to retire it, stop it, disable its service, and take it out of every member's --initial-cluster. A removal does not revoke its certificate"
  );
}
