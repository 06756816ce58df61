import { type FlagSection, noop, supported } from "./definition.ts";
import { toSeconds, normalizeTokenTtl } from "./flag-units.ts";

const CLIENT_TLS: FlagSection = {
  title: "Client TLS and access control",
  flags: [
    supported("cert-file", "string", "", "Server certificate file for client connections."),
    supported("key-file", "string", "", "Private key file for cert-file."),
    supported(
      "client-cert-auth",
      "bool",
      "false",
      "Require clients to present a certificate signed by a trusted CA (mTLS).",
    ),
    noop("client-cert-file", "string", "", "Certificate file for the server's internal client."),
    noop("client-key-file", "string", "", "Private key file for client-cert-file."),
    supported(
      "client-crl-file",
      "string",
      "",
      "Certificate revocation list (CRL) for client certificates.",
    ),
    supported(
      "client-cert-allowed-cn",
      "strings",
      "",
      "Accept only client certificates with one of these common names.",
    ),
    supported(
      "client-cert-allowed-hostname",
      "strings",
      "",
      "Accept only client certificates that are valid for one of these host names.",
    ),
    supported("trusted-ca-file", "string", "", "CA bundle for verifying client certificates."),
    supported(
      "auto-tls",
      "bool",
      "false",
      "Serve clients with a generated self-signed certificate.",
    ),
    supported(
      "cors",
      "origins",
      "*",
      "Origins allowed to make cross-origin (CORS) requests from a browser.",
    ),
    supported(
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
    supported("peer-cert-file", "string", "", "Certificate file for peer connections."),
    supported("peer-key-file", "string", "", "Private key file for peer-cert-file."),
    supported(
      "peer-client-cert-auth",
      "bool",
      "false",
      "Require peers to present a certificate signed by a trusted CA (mTLS).",
    ),
    supported(
      "peer-client-cert-file",
      "string",
      "",
      "Certificate file for outbound peer connections, in place of peer-cert-file.",
    ),
    supported("peer-client-key-file", "string", "", "Private key file for peer-client-cert-file."),
    supported(
      "peer-crl-file",
      "string",
      "",
      "Certificate revocation list (CRL) for peer certificates.",
    ),
    supported("peer-trusted-ca-file", "string", "", "CA bundle for verifying peer certificates."),
    supported(
      "peer-cert-allowed-cn",
      "strings",
      "",
      "Accept only peer certificates with one of these common names.",
    ),
    supported(
      "peer-cert-allowed-hostname",
      "strings",
      "",
      "Accept only peer certificates that are valid for one of these host names.",
    ),
    supported(
      "peer-auto-tls",
      "bool",
      "false",
      "Encrypt peer connections with a generated self-signed certificate.",
    ),
    supported(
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
    supported(
      "self-signed-cert-validity",
      "uint",
      "1",
      "Lifetime of generated self-signed certificates, in years.",
    ),
    supported(
      "ca-key-file",
      "string",
      "",
      "Private key of the trusted CA. Makes this member a signer, which issues and renews certificates (not in etcd).",
      { extension: true },
    ),
    supported("authority-key-file", "string", "", "Alias of --ca-key-file (not in etcd).", {
      extension: true,
    }),
    supported(
      "peer-ca-key-file",
      "string",
      "",
      "Private key of the peer CA, if it differs from the client CA (not in etcd).",
      { extension: true },
    ),
    supported(
      "share-ca-key",
      "bool",
      "false",
      "Give the CA key to every invited member, which makes each a signer (not in etcd).",
      { extension: true },
    ),
    supported(
      "member-cert-ttl",
      "duration",
      "336h",
      "Lifetime of the member certificates that this signer issues. 0 lets them expire with the CA (not in etcd).",
      { extension: true },
    ),
    supported("cipher-suites", "strings", "", "Allowed TLS cipher suites, using Go's names."),
    supported(
      "tls-min-version",
      "string",
      "TLS1.2",
      "Oldest TLS version to accept: TLS1.2 or TLS1.3.",
    ),
    supported("tls-max-version", "string", "", "Newest TLS version to accept: TLS1.2 or TLS1.3."),
    supported("auth-token", "string", "simple", "Auth token type: 'simple' or 'jwt,…'.", {
      normalize: normalizeTokenTtl,
    }),
    supported(
      "bcrypt-cost",
      "uint",
      "10",
      "bcrypt cost for password hashes, from 4 to 31. Other values select the default.",
    ),
    supported(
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
