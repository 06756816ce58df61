import { type FlagSection, idle, works } from "./definition.ts";
import { toSeconds, withGoTtl } from "./flag-units.ts";

const CLIENT_TLS: FlagSection = {
  title: "Security of client connections",
  flags: [
    works("cert-file", "string", "", "Server certificate file."),
    works("key-file", "string", "", "Server key file."),
    works("client-cert-auth", "bool", "false", "Ask clients for a certificate."),
    idle("client-cert-file", "string", "", "Certificate for this server's own client."),
    idle("client-key-file", "string", "", "Key for this server's own client."),
    works("client-crl-file", "string", "", "File of revoked client certificates."),
    works("client-cert-allowed-cn", "strings", "", "Common names allowed in client certificates."),
    works(
      "client-cert-allowed-hostname",
      "strings",
      "",
      "Host names allowed in client certificates.",
    ),
    works("trusted-ca-file", "string", "", "File of authorities trusted for clients."),
    works("auto-tls", "bool", "false", "Serve with a self-signed certificate."),
    works("cors", "origins", "*", "Origins that browsers may call the gateway from."),
    works("host-whitelist", "strings", "*", "Host names that HTTP requests may address."),
  ],
};

const PEER_TLS: FlagSection = {
  title: "Security of peer connections",
  flags: [
    works("peer-cert-file", "string", "", "Peer certificate file."),
    works("peer-key-file", "string", "", "Peer key file."),
    works("peer-client-cert-auth", "bool", "false", "Ask peers for a certificate."),
    works("peer-client-cert-file", "string", "", "Certificate for dialling peers."),
    works("peer-client-key-file", "string", "", "Key for dialling peers."),
    works("peer-crl-file", "string", "", "File of revoked peer certificates."),
    works("peer-trusted-ca-file", "string", "", "File of authorities trusted for peers."),
    works("peer-cert-allowed-cn", "strings", "", "Common names allowed in peer certificates."),
    works("peer-cert-allowed-hostname", "strings", "", "Host names allowed in peer certificates."),
    works("peer-auto-tls", "bool", "false", "Connect members with self-signed certificates."),
    works(
      "peer-skip-client-san-verification",
      "bool",
      "false",
      "Do not compare a peer's address with its certificate.",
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
      "Years that self-signed certificates are valid.",
    ),
    works(
      "authority-key-file",
      "string",
      "",
      "Key of the trusted authority, with which the member signs certificates for invited members.",
      { own: true },
    ),
    works("cipher-suites", "strings", "", "Cipher suites to allow, by Go's names."),
    works("tls-min-version", "string", "TLS1.2", "Lowest TLS version: TLS1.2 or TLS1.3."),
    works("tls-max-version", "string", "", "Highest TLS version: TLS1.2 or TLS1.3."),
    works("auth-token", "string", "simple", "Kind of auth tokens: 'simple' or 'jwt,…'.", {
      normalize: withGoTtl,
    }),
    works("bcrypt-cost", "uint", "10", "Cost of a password's bcrypt hash, 4 to 31."),
    works("auth-token-ttl", "uint", "300", "Seconds after which an unused simple token expires.", {
      normalize: toSeconds,
    }),
  ],
};

export const SECURITY_FLAGS: readonly FlagSection[] = [CLIENT_TLS, PEER_TLS, TLS_AND_AUTH];
