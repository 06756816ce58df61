import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { formatKey } from "../printers/format-key.ts";

export const isPermissionDenied = (error: unknown): boolean =>
  error instanceof EtcdError && error.is(EtcdErrors.permissionDenied);

/** Adds the key, which the server's error omits. The message starts with etcd's text, which scripts match. */
export function permissionDeniedError(verb: "read" | "write", key: Uint8Array): CtlError {
  const reason = `${EtcdErrors.permissionDenied.message}: no ${verb} permission for ${formatKey(key)}`;
  return new CtlError(ExitCode.error, `${reason}; nothing was changed`);
}
