import { EtcdErrors, type EtcdStatus, findEtcdStatus } from "./error-codes.ts";
import { grpcCodeName } from "./grpc-status.ts";

/** The errors of a Go context are left out, because a proxy's own must not pass for the caller's. */
const BY_MESSAGE: ReadonlyMap<string, EtcdStatus> = new Map(
  Object.values(EtcdErrors)
    .filter(({ message }) => !message.startsWith("context "))
    .map((status) => [status.message, status]),
);

/**
 * Returns the code that etcd 3.7 sends with this error. grpc-proxy replaces most codes with Unknown, and older releases
 * of etcd use other codes for some errors.
 */
export function canonicalCode(error: { readonly code: number; readonly message?: string }): number {
  return BY_MESSAGE.get(error.message ?? "")?.code ?? error.code;
}

/**
 * An API error: a gRPC code and etcd's message. An error that is listed in `EtcdErrors` has that entry as its
 * status, so that `error.status === EtcdErrors.compacted` holds on both sides of the wire.
 */
export class EtcdError extends Error {
  override readonly name: string = "EtcdError";
  /** A gRPC status code. An error from the wire may have a number that gRPC does not define. */
  readonly code: number;
  /** The entry of `EtcdErrors` with this code and text, if there is one. */
  readonly status: EtcdStatus | undefined;

  constructor(code: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    // The client's other recipes report the errors of a mutex without its name.
    this.status = findEtcdStatus(code, message) ?? findEtcdStatus(code, `mutex: ${message}`);
  }

  static from(status: EtcdStatus, options?: ErrorOptions): EtcdError {
    return new EtcdError(status.code, status.message, options);
  }

  /** Recognizes an error by its message alone, as etcd's Go client does, because a proxy may have changed the code. */
  is(status: EtcdStatus): boolean {
    const own = this.status ?? BY_MESSAGE.get(this.message);
    // The argument may come from another copy of the library.
    return own !== undefined && own.message === status?.message && own.code === status.code;
  }

  /** Formats the error as Go prints it: "rpc error: code = NotFound desc = …". */
  toRpcString(): string {
    return `rpc error: code = ${grpcCodeName(this.code)} desc = ${this.message}`;
  }
}

/** The start of the message that rejects a delete under a protected prefix. */
export const PROTECTED_PREFIX_MESSAGE = "kvorum: the protected prefix";

/** Reports whether `error` is one of these API errors. */
export function hasStatus(error: unknown, ...statuses: readonly EtcdStatus[]): boolean {
  return error instanceof EtcdError && statuses.some((status) => error.is(status));
}
