/** The gRPC channel credentials for a TLS connection. */
import { isIP } from "node:net";
import type { ConnectionOptions } from "node:tls";
import type { ChannelCredentials } from "@grpc/grpc-js";
import type { GrpcJs } from "./transport/grpc-js.ts";
import type { TlsOptions } from "./transport/options.ts";
import { verifyHost } from "./net/tls.ts";

export function tlsCredentials(grpc: GrpcJs, tls: TlsOptions): ChannelCredentials {
  const { ca = null, key = null, cert = null } = tls;
  const verify =
    tls.insecureSkipVerify === true
      ? { rejectUnauthorized: false }
      : { checkServerIdentity: verifyHost };
  const credentials = grpc.credentials.createSsl(ca, key, cert, verify);
  omitAddressFromSni(credentials);
  return credentials;
}

/**
 * grpc-js sends every host as the server name (SNI) and has no option against it. RFC 6066 forbids IP addresses
 * there, and Node.js 26 throws. Without a server name, the certificate is still verified against the address.
 */
function omitAddressFromSni(credentials: ChannelCredentials): void {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const { connectionOptions: options } = connector as { connectionOptions?: ConnectionOptions };
    if (options?.servername !== undefined && isIP(options.servername) !== 0) {
      options.servername = "";
    }
    return connector;
  };
}
