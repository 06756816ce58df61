import type { grpc } from "./grpc-js-library.ts";

export type GrpcJs = typeof grpc;

/** Loads grpc-js lazily, because loading it would dominate the run time of a short command. */
export async function loadGrpcJs(): Promise<GrpcJs> {
  return (await import("./grpc-js-library.ts")).grpc;
}
