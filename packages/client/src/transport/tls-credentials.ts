import { isIP } from "node:net";
import { type ConnectionOptions, createSecureContext } from "node:tls";
import type { ChannelCredentials } from "@grpc/grpc-js";
import type { Certificates } from "../net/certificates.ts";
import { verifyHost } from "../net/verify-host.ts";
import type { GrpcJs } from "./grpc-js.ts";
import type { TransportOptions } from "./options.ts";

/** A channel repeats a failed handshake with the same credentials, so these look up the certificates for each one. */
export function tlsCredentials(
  grpc: GrpcJs,
  { tls, certificates }: TransportOptions,
  connection: object,
): ChannelCredentials {
  const create = (pems: Certificates = {}): ChannelCredentials =>
    createCredentials(grpc, pems, tls?.insecureSkipVerify === true);
  if (certificates === undefined) return create();
  const initial = certificates.failure === undefined ? certificates.current : undefined;
  const credentials = create(initial ?? { ca: Buffer.alloc(0) });
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const connect = connector.connect.bind(connector);
    connector.waitForReady = () => certificates.load();
    connector.connect = (socket) => {
      const current = certificates.use(connection);
      return current === initial
        ? connect(socket)
        : create(current)
            ._createSecureConnector(...args)
            .connect(socket);
    };
    return connector;
  };
  return credentials;
}

function createCredentials(
  grpc: GrpcJs,
  certificates: Certificates,
  skipsVerify: boolean,
): ChannelCredentials {
  const { ca, key, cert } = certificates;
  const verify = skipsVerify ? { rejectUnauthorized: false } : { checkServerIdentity: verifyHost };
  // Go trusts an intermediate CA without its root, and an invitation pins one. Node.js needs this option for that.
  const options = { ca, key, cert, allowPartialTrustChain: true };
  // `createSsl` finds the default CAs.
  const credentials =
    ca === undefined
      ? grpc.credentials.createSsl(null, key, cert, verify)
      : grpc.credentials.createFromSecureContext(createSecureContext(options), verify);
  omitAddressFromSni(credentials);
  return credentials;
}

/**
 * grpc-js always sends the host as the TLS server name (SNI). RFC 6066 forbids IP addresses there, and Node.js 26
 * throws on them. Without a server name, the certificate is still verified against the address.
 */
function omitAddressFromSni(credentials: ChannelCredentials): void {
  const createConnector = credentials._createSecureConnector.bind(credentials);
  credentials._createSecureConnector = (...args) => {
    const connector = createConnector(...args);
    const { connectionOptions: options } = connector as { connectionOptions?: ConnectionOptions };
    if (options?.servername !== undefined && isIP(options.servername) !== 0) {
      options.servername = "";
      // Deno keeps the empty name, and its HTTP/2 session then fails on the origin "https://:2379".
      const connect = connector.connect.bind(connector);
      connector.connect = async (socket) => {
        const result = await connect(socket);
        (result.socket as { servername?: string | false }).servername ||= false;
        return result;
      };
    }
    return connector;
  };
}
