import type { grpc } from "./grpc-js-library.ts";

/** The parts of grpc-js that the client uses. kvorumctl's bundle contains no others. */
export interface GrpcJs extends Pick<typeof grpc, "Client" | "Metadata" | "connectivityState"> {
  readonly credentials: Pick<
    typeof grpc.credentials,
    "createInsecure" | "createSsl" | "createFromSecureContext"
  >;
  readonly experimental: Pick<typeof grpc.experimental, "createResolver" | "registerResolver">;
}

/** Loads grpc-js lazily, because loading it would dominate the run time of a short command. */
export async function loadGrpcJs(): Promise<GrpcJs> {
  return (await import("./grpc-js-library.ts")).grpc;
}
