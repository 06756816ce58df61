/** Validates that certificates, CAs and URLs are consistent. */
import { quote } from "@kvorum/proto/go";
import { isSecureUrl, type MemberUrl } from "../base/lib/member-url.ts";
import { ValueError } from "../base/lib/value-error.ts";
import { clientListenUrls, type Config } from "./config.ts";
import { type ConfigNotice, warn } from "./notice.ts";
import type { TlsSettings } from "./tls-settings.ts";

function hasCertificate({ certFile, keyFile }: TlsSettings): boolean {
  return certFile !== "" || keyFile !== "";
}

function flagName({ side }: TlsSettings, name: string): string {
  return side === "peer" ? `--peer-${name}` : `--${name}`;
}

function formatGoList(items: readonly string[]): string {
  return `[${items.map(quote).join(" ")}]`;
}

function checkKeyPairs({ certFile, keyFile, dialCertFile, dialKeyFile }: TlsSettings): void {
  if ((certFile === "") !== (keyFile === "")) {
    throw new ValueError(
      `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`,
    );
  }
  if ((dialCertFile === "") !== (dialKeyFile === "")) {
    throw new ValueError(
      "ClientKeyFile and ClientCertFile must both be present or both absent: " +
        `key: ${dialKeyFile}, cert: ${dialCertFile}]`,
    );
  }
}

function restrictsClients({ crlFile, allowedNames, allowedHostnames }: TlsSettings): boolean {
  return crlFile !== "" || allowedNames.length > 0 || allowedHostnames.length > 0;
}

/** Rejects client certificate restrictions combined with a self-signed certificate. etcd silently ignores them. */
function checkSelfSigned(tls: TlsSettings): void {
  if (tls.selfSignedYears === 0) {
    throw new ValueError("selfSignedCertValidity is invalid,it should be greater than 0");
  }
  if (!tls.clientCertAuth && tls.trustedCaFile === "" && !restrictsClients(tls)) return;
  throw new ValueError(
    `${flagName(tls, "auto-tls")} creates a self-signed certificate and cannot be combined with ` +
      `${flagName(tls, "trusted-ca-file")} or other client certificate restrictions`,
  );
}

/** Rejects an empty name, which would match certificates without a common name. etcd allows it. */
function checkAllowedNames(tls: TlsSettings): void {
  const prefix = tls.side === "peer" ? "--peer-cert" : "--client-cert";
  for (const [what, names] of [
    ["cn", tls.allowedNames],
    ["hostname", tls.allowedHostnames],
  ] as const) {
    if (names.includes("")) {
      throw new ValueError(`${prefix}-allowed-${what} contains an empty name`);
    }
  }
}

function checkSide(tls: TlsSettings): void {
  if (tls.isSelfSigned) return checkSelfSigned(tls);
  checkKeyPairs(tls);
  checkAllowedNames(tls);
  if (tls.allowedNames.length > 0 && tls.allowedHostnames.length > 0) {
    throw new ValueError(
      "AllowedCNs and AllowedHostnames are mutually exclusive " +
        `(cns=${formatGoList(tls.allowedNames)}, hostnames=${formatGoList(tls.allowedHostnames)})`,
    );
  }
}

/**
 * Throws `missingCertError` if there is no certificate, unless the member is joining and may get one from the cluster.
 */
function checkListener(tls: TlsSettings, join: Config["join"], missingCertError: string): void {
  if (!hasCertificate(tls) && !tls.isSelfSigned && join === undefined) {
    throw new ValueError(missingCertError);
  }
  // Without a trusted CA file, etcd would accept a certificate from any CA that the host trusts.
  if (tls.clientCertAuth && tls.trustedCaFile === "" && !tls.isSelfSigned) {
    throw new ValueError(
      `${flagName(tls, "client-cert-auth")} requires ${flagName(tls, "trusted-ca-file")}`,
    );
  }
}

/** Throws `ValueError`. Client-side flags are checked only if a client URL uses TLS. */
export function checkTls(config: Config): void {
  const { clientTls, peerTls, join, flags } = config;
  const clientUrl = clientListenUrls(config).find(isSecureUrl);
  if (clientUrl !== undefined) {
    const pair = "TLS key/cert (--cert-file, --key-file) must be provided for";
    const missingCertError = flags["listen-metrics-urls"].includes(clientUrl)
      ? `client ${pair} metrics secure url`
      : `${pair} client url ${clientUrl.text} with HTTPS scheme`;
    checkListener(clientTls, join, missingCertError);
    checkSide(clientTls);
  }
  const peerUrl = flags["listen-peer-urls"].find(isSecureUrl);
  if (peerUrl !== undefined) {
    const address = peerUrl.text.replace(/^\w+:\/\//, "");
    const missingCertError = `cannot listen on TLS for ${address}: KeyFile and CertFile are not presented`;
    checkListener(peerTls, join, missingCertError);
  }
  checkSide(peerTls);
}

function sideWarnings(tls: TlsSettings, urls: readonly MemberUrl[]): ConfigNotice[] {
  const notices: ConfigNotice[] = [];
  for (const { text } of urls.filter((url) => !isSecureUrl(url))) {
    const fields = { [`${tls.side}-url`]: text };
    const ignored = (what: string): ConfigNotice =>
      warn(`scheme is http or unix while ${what} for this URL`, fields);
    if (hasCertificate(tls)) {
      notices.push(ignored("key and cert files are present; ignoring key and cert files"));
    }
    if (tls.clientCertAuth) {
      notices.push(ignored("client cert auth is enabled; ignoring client cert auth"));
    }
  }
  if (tls.trustedCaFile === "" && restrictsClients(tls)) {
    const msg =
      tls.side === "client"
        ? "client certificates are not required, so the flags that restrict them are ignored"
        : "inbound peer connections do not require a certificate, so the flags that restrict peer certificates apply only to outbound connections";
    notices.push(warn(msg));
  }
  return notices;
}

/** Returns warnings for settings that are valid but may not do what was intended. */
export function tlsWarnings({ clientTls, peerTls, flags }: Config): ConfigNotice[] {
  const isIgnored = ({ side, isSelfSigned }: TlsSettings): boolean =>
    !isSelfSigned && flags[side === "peer" ? "peer-auto-tls" : "auto-tls"];
  return [
    ...[clientTls, peerTls]
      .filter(isIgnored)
      .map(({ side }) => warn(`ignoring ${side} auto TLS since certs given`)),
    ...sideWarnings(clientTls, [
      ...flags["listen-client-urls"],
      ...flags["listen-client-http-urls"],
    ]),
    ...sideWarnings(peerTls, flags["listen-peer-urls"]),
  ];
}
