import { type FlagSection, idle, works } from "./definition.ts";
import { toSeconds, withGoTtl } from "./flag-units.ts";

const CLIENT_TLS: FlagSection = {
  title: "Client TLS and access control",
  flags: [
    works("cert-file", "string", "", "Server certificate file for client connections."),
    works("key-file", "string", "", "Private key file for cert-file."),
    works(
      "client-cert-auth",
      "bool",
      "false",
      "Require clients to present a certificate signed by a trusted CA (mTLS).",
    ),
    idle("client-cert-file", "string", "", "Certificate file for the server's internal client."),
    idle("client-key-file", "string", "", "Private key file for client-cert-file."),
    works(
      "client-crl-file",
      "string",
      "",
      "Certificate revocation list (CRL) for client certificates.",
    ),
    works(
      "client-cert-allowed-cn",
      "strings",
      "",
      "Accept only client certificates with one of these common names.",
    ),
    works(
      "client-cert-allowed-hostname",
      "strings",
      "",
      "Accept only client certificates that are valid for one of these host names.",
    ),
    works("trusted-ca-file", "string", "", "CA bundle for verifying client certificates."),
    works("auto-tls", "bool", "false", "Serve clients with a generated self-signed certificate."),
    works(
      "cors",
      "origins",
      "*",
      "Origins allowed to make cross-origin (CORS) requests from a browser.",
    ),
    works(
      "host-whitelist",
      "strings",
      "*",
      "Host header values accepted in non-TLS HTTP requests.",
    ),
  ],
};

const PEER_TLS: FlagSection = {
  title: "Peer TLS",
  flags: [
    works("peer-cert-file", "string", "", "Certificate file for peer connections."),
    works("peer-key-file", "string", "", "Private key file for peer-cert-file."),
    works(
      "peer-client-cert-auth",
      "bool",
      "false",
      "Require peers to present a certificate signed by a trusted CA (mTLS).",
    ),
    works(
      "peer-client-cert-file",
      "string",
      "",
      "Certificate file for outbound peer connections, in place of peer-cert-file.",
    ),
    works("peer-client-key-file", "string", "", "Private key file for peer-client-cert-file."),
    works(
      "peer-crl-file",
      "string",
      "",
      "Certificate revocation list (CRL) for peer certificates.",
    ),
    works("peer-trusted-ca-file", "string", "", "CA bundle for verifying peer certificates."),
    works(
      "peer-cert-allowed-cn",
      "strings",
      "",
      "Accept only peer certificates with one of these common names.",
    ),
    works(
      "peer-cert-allowed-hostname",
      "strings",
      "",
      "Accept only peer certificates that are valid for one of these host names.",
    ),
    works(
      "peer-auto-tls",
      "bool",
      "false",
      "Encrypt peer connections with a generated self-signed certificate.",
    ),
    works(
      "peer-skip-client-san-verification",
      "bool",
      "false",
      "Do not check a connecting peer's address against its certificate's SANs.",
    ),
  ],
};

const TLS_AND_AUTH: FlagSection = {
  title: "TLS versions and authentication",
  flags: [
    works(
      "self-signed-cert-validity",
      "uint",
      "1",
      "Lifetime of generated self-signed certificates, in years.",
    ),
    works(
      "authority-key-file",
      "string",
      "",
      "Private key of the trusted CA, used to sign certificates for invited members.",
      { own: true },
    ),
    works("cipher-suites", "strings", "", "Allowed TLS cipher suites, using Go's names."),
    works("tls-min-version", "string", "TLS1.2", "Oldest TLS version to accept: TLS1.2 or TLS1.3."),
    works("tls-max-version", "string", "", "Newest TLS version to accept: TLS1.2 or TLS1.3."),
    works("auth-token", "string", "simple", "Auth token type: 'simple' or 'jwt,…'.", {
      normalize: withGoTtl,
    }),
    works("bcrypt-cost", "uint", "10", "bcrypt cost for password hashes, from 4 to 31."),
    works(
      "auth-token-ttl",
      "uint",
      "300",
      "Seconds of inactivity after which a simple token expires.",
      {
        normalize: toSeconds,
      },
    ),
  ],
};

export const SECURITY_FLAGS: readonly FlagSection[] = [CLIENT_TLS, PEER_TLS, TLS_AND_AUTH];
