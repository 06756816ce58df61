/** Flag declarations: see `FlagDeclaration` in definition.ts. */

export const CLIENT_TLS = {
  "cert-file": {
    kind: "string",
    scope: "saved",
    help: "Server certificate file for client connections.",
  },
  "key-file": { kind: "string", scope: "saved", help: "Private key file for cert-file." },
  "client-cert-auth": {
    kind: "bool",
    scope: "shared",
    help: "Require clients to present a certificate signed by a trusted CA (mTLS).",
  },
  "client-cert-file": {
    kind: "string",
    scope: "saved",
    support: "noop",
    help: "Certificate file for the server's internal client.",
  },
  "client-key-file": {
    kind: "string",
    scope: "saved",
    support: "noop",
    help: "Private key file for client-cert-file.",
  },
  "client-crl-file": {
    kind: "string",
    scope: "saved",
    help: "Certificate revocation list (CRL) for client certificates.",
  },
  "client-cert-allowed-cn": {
    kind: "strings",
    scope: "shared",
    help: "Accept only client certificates with one of these common names.",
  },
  "client-cert-allowed-hostname": {
    kind: "strings",
    scope: "shared",
    help: "Accept only client certificates that are valid for one of these host names.",
  },
  "trusted-ca-file": {
    kind: "string",
    scope: "saved",
    help: "CA bundle for verifying client certificates.",
  },
  "auto-tls": {
    kind: "bool",
    scope: "shared",
    help: "Serve clients with a generated self-signed certificate.",
  },
  cors: {
    kind: "origins",
    scope: "shared",
    help: "Origins of the web pages that may send requests, or * for all. By default, none may.",
  },
  "host-whitelist": {
    kind: "strings",
    scope: "shared",
    help: "Host header values accepted in non-TLS HTTP requests, or * for all. By default, only browsers are restricted: to IP addresses, localhost and the hosts of the member's URLs.",
  },
} as const;

export const PEER_TLS = {
  "peer-cert-file": {
    kind: "string",
    scope: "saved",
    help: "Certificate file for peer connections.",
  },
  "peer-key-file": { kind: "string", scope: "saved", help: "Private key file for peer-cert-file." },
  "peer-client-cert-auth": {
    kind: "bool",
    scope: "shared",
    help: "Require peers to present a certificate signed by a trusted CA (mTLS).",
  },
  "peer-client-cert-file": {
    kind: "string",
    scope: "saved",
    help: "Certificate file for outbound peer connections, in place of peer-cert-file.",
  },
  "peer-client-key-file": {
    kind: "string",
    scope: "saved",
    help: "Private key file for peer-client-cert-file.",
  },
  "peer-crl-file": {
    kind: "string",
    scope: "saved",
    help: "Certificate revocation list (CRL) for peer certificates.",
  },
  "peer-trusted-ca-file": {
    kind: "string",
    scope: "saved",
    help: "CA bundle for verifying peer certificates.",
  },
  "peer-cert-allowed-cn": {
    kind: "strings",
    scope: "shared",
    help: "Accept only peer certificates with one of these common names. Member certificates that the cluster issues get one of them.",
  },
  "peer-cert-allowed-hostname": {
    kind: "strings",
    scope: "shared",
    help: "Accept only peer certificates that are valid for one of these host names.",
  },
  "peer-auto-tls": {
    kind: "bool",
    scope: "shared",
    help: "Encrypt peer connections with a generated self-signed certificate.",
  },
  "peer-skip-client-san-verification": {
    kind: "bool",
    scope: "shared",
    help: "Do not check a connecting peer's address against its certificate's SANs.",
  },
} as const;

export const TLS_AND_AUTH = {
  "self-signed-cert-validity": {
    kind: "uint",
    default: "1",
    scope: "shared",
    help: "Lifetime of generated self-signed certificates, in years.",
  },
  "ca-key-file": {
    kind: "string",
    scope: "saved",
    extension: true,
    help: "Private key of the trusted CA, or a CA backup. Makes this member a signer, which issues and renews certificates (not in etcd).",
  },
  "peer-ca-key-file": {
    kind: "string",
    scope: "saved",
    extension: true,
    help: "Private key of the peer CA, if it differs from the client CA (not in etcd).",
  },
  "ca-identity-file": {
    kind: "string",
    scope: "saved",
    extension: true,
    isRepeatable: true,
    help: "File with the age or SSH key that decrypts the CA key files, in memory only (not in etcd).",
  },
  "share-ca-key": {
    kind: "bool",
    scope: "shared",
    extension: true,
    help: "Give the CA key to every invited member, which makes each a signer (not in etcd).",
  },
  "member-cert-ttl": {
    kind: "duration",
    default: "336h",
    scope: "shared",
    extension: true,
    help: "Lifetime of the member certificates that this signer issues. 0 lets them expire with the CA (not in etcd).",
  },
  "cipher-suites": {
    kind: "strings",
    scope: "shared",
    help: "Allowed TLS cipher suites, using Go's names.",
  },
  "tls-min-version": {
    kind: "string",
    default: "TLS1.2",
    scope: "shared",
    help: "Oldest TLS version to accept: TLS1.2 or TLS1.3.",
  },
  "tls-max-version": {
    kind: "string",
    scope: "shared",
    help: "Newest TLS version to accept: TLS1.2 or TLS1.3.",
  },
  "auth-token": {
    kind: "string",
    unit: "tokenTtl",
    default: "simple",
    scope: "host",
    help: "Auth token type: 'simple' or 'jwt,…'.",
  },
  "bcrypt-cost": {
    kind: "uint",
    default: "10",
    scope: "shared",
    help: "bcrypt cost for password hashes, from 4 to 31. Other values select the default.",
  },
  "auth-token-ttl": {
    kind: "uint",
    unit: "seconds",
    default: "300",
    scope: "shared",
    help: "Seconds of inactivity after which a simple token expires.",
  },
} as const;
