import type { grpc } from "./grpc-js-library.ts";

export type GrpcJs = typeof grpc;

/** Loads grpc-js for the first connection only, because loading takes longer than a small command may. */
export async function loadGrpcJs(): Promise<GrpcJs> {
  return (await import("./grpc-js-library.ts")).grpc;
}
