import type { ServiceError } from "@grpc/grpc-js";
import { EtcdError, EtcdErrors, GrpcCode, WRITE_RECORDED_METADATA } from "@kvorum/proto";
import type { CallScope } from "./call-scope.ts";

/**
 * Converts a grpc-js error. Errors that originate in grpc-js get the messages of grpc-go, which scripts match.
 * Errors from a server keep their message.
 */
export function toEtcdError(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error;
  const { code, details } = error as Partial<ServiceError>;
  if (typeof code !== "number") {
    return new EtcdError(GrpcCode.Unknown, String(error), { cause: error });
  }
  const text = details ?? "";
  if (code === GrpcCode.DeadlineExceeded && text.startsWith("Deadline exceeded")) {
    return EtcdError.from(EtcdErrors.contextDeadlineExceeded, { cause: error });
  }
  if (code === GrpcCode.Canceled && text === "Cancelled on client") {
    return EtcdError.from(EtcdErrors.contextCanceled, { cause: error });
  }
  const received = /^Received message larger than max \((\d+) vs (\d+)\)/.exec(text);
  if (received !== null) {
    const [, size, max] = received;
    const message = `grpc: received message larger than max (${size} vs. ${max})`;
    return new EtcdError(code, message, { cause: error });
  }
  return new EtcdError(code, text, { cause: error });
}

const withdrawn = new WeakSet<EtcdError>();

/** Converts the error of a call that was made with `scope`. */
export function toCallFailure(error: unknown, scope: CallScope): EtcdError {
  const failure = scope.explain(toEtcdError(error));
  if ((error as { isWithdrawn?: boolean }).isWithdrawn === true) withdrawn.add(failure);
  return failure;
}

/** Reports whether a timeout or an abort has ended a call in the client's own queue, so that no server has seen it. */
export function isWithdrawn(error: EtcdError): boolean {
  return withdrawn.has(error);
}

/** Reports whether the error is the result of all attempts that have the same write ID. */
export function isRecorded({ cause }: EtcdError): boolean {
  const trailers = (cause as Partial<ServiceError> | undefined)?.metadata;
  return trailers?.get(WRITE_RECORDED_METADATA)[0] === "true";
}

/** Parses the cancel reason of a watch back into the original error. */
export function parseCancelReason(reason: string): EtcdError {
  const rpc = /^rpc error: code = (\w+) desc = (.*)$/s.exec(reason);
  if (rpc !== null) {
    const code = (GrpcCode as Record<string, number>)[rpc[1] as string] ?? GrpcCode.Unknown;
    return new EtcdError(code, rpc[2] as string);
  }
  const known = Object.values(EtcdErrors).find((entry) => entry.message === reason);
  return new EtcdError(known?.code ?? GrpcCode.Unknown, reason || "watch canceled by the server");
}
