import { type FlagSection, idle, works } from "./definition.ts";
import { toSeconds, withGoTtl } from "./flag-units.ts";

const CLIENT_TLS: FlagSection = {
  title: "Client TLS",
  flags: [
    works("cert-file", "string", "", "Server certificate file."),
    works("key-file", "string", "", "Server key file."),
    works("client-cert-auth", "bool", "false", "Require clients to present a certificate."),
    idle("client-cert-file", "string", "", "Certificate for the server's internal client."),
    idle("client-key-file", "string", "", "Key for the server's internal client."),
    works("client-crl-file", "string", "", "Certificate revocation list for clients."),
    works("client-cert-allowed-cn", "strings", "", "Common names allowed in client certificates."),
    works(
      "client-cert-allowed-hostname",
      "strings",
      "",
      "Host names allowed in client certificates.",
    ),
    works("trusted-ca-file", "string", "", "Trusted CA file for client certificates."),
    works("auto-tls", "bool", "false", "Serve with a self-signed certificate."),
    works("cors", "origins", "*", "Origins allowed for CORS."),
    works("host-whitelist", "strings", "*", "Host names accepted in HTTP requests."),
  ],
};

const PEER_TLS: FlagSection = {
  title: "Peer TLS",
  flags: [
    works("peer-cert-file", "string", "", "Peer certificate file."),
    works("peer-key-file", "string", "", "Peer key file."),
    works("peer-client-cert-auth", "bool", "false", "Require peers to present a certificate."),
    works("peer-client-cert-file", "string", "", "Certificate for dialing peers."),
    works("peer-client-key-file", "string", "", "Key for dialing peers."),
    works("peer-crl-file", "string", "", "Certificate revocation list for peers."),
    works("peer-trusted-ca-file", "string", "", "Trusted CA file for peer certificates."),
    works("peer-cert-allowed-cn", "strings", "", "Common names allowed in peer certificates."),
    works("peer-cert-allowed-hostname", "strings", "", "Host names allowed in peer certificates."),
    works("peer-auto-tls", "bool", "false", "Use self-signed certificates for peer TLS."),
    works(
      "peer-skip-client-san-verification",
      "bool",
      "false",
      "Do not verify a peer's address against its certificate's SANs.",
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
      "Validity of self-signed certificates, in years.",
    ),
    works(
      "authority-key-file",
      "string",
      "",
      "Private key of the trusted CA, used to sign certificates for invited members.",
      { own: true },
    ),
    works("cipher-suites", "strings", "", "Allowed cipher suites, by their Go names."),
    works("tls-min-version", "string", "TLS1.2", "Minimum TLS version: TLS1.2 or TLS1.3."),
    works("tls-max-version", "string", "", "Maximum TLS version: TLS1.2 or TLS1.3."),
    works("auth-token", "string", "simple", "Auth token type: 'simple' or 'jwt,…'.", {
      normalize: withGoTtl,
    }),
    works("bcrypt-cost", "uint", "10", "bcrypt cost for password hashes, 4 to 31."),
    works("auth-token-ttl", "uint", "300", "Seconds after which an unused simple token expires.", {
      normalize: toSeconds,
    }),
  ],
};

export const SECURITY_FLAGS: readonly FlagSection[] = [CLIENT_TLS, PEER_TLS, TLS_AND_AUTH];
