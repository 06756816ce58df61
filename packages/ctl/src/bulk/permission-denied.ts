/** A server does not say which key of a request the user lacks a permission for. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { shown } from "../printers/key-text.ts";

export const isDenied = (error: unknown): boolean =>
  error instanceof EtcdError && error.is(EtcdErrors.permissionDenied);

/** Begins with etcd's text, which scripts look for. */
export function deniedError(verb: "read" | "write", key: Uint8Array): CtlError {
  const reason = `${EtcdErrors.permissionDenied.message}: you may not ${verb} ${shown(key)}`;
  return new CtlError(ExitCode.error, `${reason}; nothing was changed`);
}
