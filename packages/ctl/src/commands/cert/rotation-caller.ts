/** Keeps kvorumctl and its context able to connect while the cluster changes its CA. */
import type { X509Certificate } from "node:crypto";
import type { TlsOptions } from "@kvorum/client";
import { Certificates } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { tlsOptions } from "../../connection/client-options.ts";
import { includesCa, isIssuedBy, parseBundle } from "../../contexts/ca-bundle.ts";
import type { ContextCredentials } from "../../contexts/context-credentials.ts";
import {
  type CallerCertificate,
  parseCallerCertificate,
} from "../../diagnosis/caller-certificate.ts";
import type { Session } from "../../session/session.ts";
import { appliedCredentials } from "./destinations.ts";
import type { Rotation } from "./rotation-plan.ts";
import { createKey, signAt } from "./sign.ts";

const TEMPORARY_TTL_SECONDS = 86_400;

export class RotationCaller {
  /** Connects with the latest CAs and certificate. */
  session: Session;
  /** True once a file of the context has been replaced. */
  hasChangedFiles = false;
  readonly #base: Session;
  /** The context that supplied the TLS files, if one did. */
  readonly #context: ContextCredentials | undefined;
  readonly #ownTls: TlsOptions;
  #tls: TlsOptions;
  #certificate: CallerCertificate | undefined;
  #trustedCas = "";

  private constructor(session: Session, tls: TlsOptions, context: ContextCredentials | undefined) {
    this.session = session;
    this.#base = session;
    this.#context = context;
    this.#ownTls = tls;
    this.#tls = tls;
    this.#certificate = parseCallerCertificate(tls.cert);
  }

  static async open(command: CommandContext): Promise<RotationCaller> {
    const session = await command.session();
    const tls: TlsOptions = (await tlsOptions(session.flags)) ?? {};
    const context = await appliedCredentials(command);
    const usesContext =
      context?.paths.cacert === session.flags.string("cacert") &&
      (await context.readCertificate()) === (tls.cert?.toString() ?? "");
    return new RotationCaller(session, tls, usesContext ? context : undefined);
  }

  /** The context whose files the rotation replaces. The files of an operator's own PKI are left alone. */
  get managedContext(): ContextCredentials | undefined {
    return this.#certificate?.isClusterIssued === false ? undefined : this.#context;
  }

  /** The command that gives the caller new files. */
  get issueCommand(): string {
    const user = this.#certificate?.user || "root";
    const context = this.#certificate === undefined ? undefined : this.#context;
    const target = context
      ? { "update-context": true, context: context.name }
      : { "output-dir": "DIR" };
    return kvorumctl("cert issue", [user], target).toString();
  }

  /** Adopts the CAs that the member at `endpoint` trusts. */
  async refreshCas(endpoint: string): Promise<void> {
    const { client, call } = this.session;
    const { trustedCas } = await call((options) =>
      client.call(Certificates.trust, {}, { ...options, endpoint, retry: "repeatable" }),
    );
    if (trustedCas === this.#trustedCas) return;
    if (await this.managedContext?.updateCas(trustedCas)) this.hasChangedFiles = true;
    this.#trustedCas = trustedCas;
    const { ca } = this.#ownTls;
    if (ca !== undefined) this.#reconnect({ ca: Buffer.from(`${ca.toString()}\n${trustedCas}`) });
  }

  /** Returns why the caller's files would fail once the rotation is finished. Call `refreshCas` first. */
  findProblem(rotation: Rotation): string | undefined {
    if (this.#hasOldCertificate(rotation)) return "your own certificate is from the old CA";
    const ca = this.#findCa(rotation.ca);
    const { ca: file, insecureSkipVerify = false } = this.#ownTls;
    if (file === undefined || insecureSkipVerify || this.managedContext !== undefined) {
      return undefined;
    }
    const isKnown = ca !== undefined && includesCa(parseBundle(file.toString()), ca);
    return isKnown ? undefined : "your own CA file lacks the new CA";
  }

  /** Gives the context a certificate of the new CA with the same lifetime, unless it has one. */
  async renewContext(endpoint: string, rotation: Rotation): Promise<void> {
    const context = this.managedContext;
    if (context === undefined || this.#certificate === undefined) return;
    await context.resume();
    if (!this.#hasOldCertificate(rotation)) return;
    const { user, notBeforeMs, notAfterMs } = this.#certificate;
    const pair = await this.#reissue(endpoint, user, Math.ceil((notAfterMs - notBeforeMs) / 1000));
    await context.replaceKeyPair(pair);
    this.#certificate = parseCallerCertificate(pair.cert);
    this.hasChangedFiles = true;
  }

  /** Switches to a certificate that exists only in memory, so that a forced finish does not disconnect this command. */
  async useTemporaryCertificate(endpoint: string, rotation: Rotation): Promise<void> {
    if (this.#certificate === undefined || !this.#hasOldCertificate(rotation)) return;
    await this.#reissue(endpoint, this.#certificate.user, TEMPORARY_TTL_SECONDS);
  }

  async #reissue(
    endpoint: string,
    user: string,
    ttlSeconds: number,
  ): Promise<{ cert: string; key: string }> {
    const { privateKey: key, csr } = await createKey(user);
    const { certificate: cert } = await signAt(this.session, endpoint, { user, csr, ttlSeconds });
    this.#reconnect({ cert: Buffer.from(cert), key: Buffer.from(key) });
    return { cert, key };
  }

  #findCa(fingerprint: string): X509Certificate | undefined {
    return parseBundle(this.#trustedCas).find(
      ({ fingerprint256 }) => fingerprint256.replaceAll(":", "").toLowerCase() === fingerprint,
    );
  }

  #hasOldCertificate({ ca, retiring }: Rotation): boolean {
    if (this.#certificate === undefined) return false;
    const { x509, isClusterIssued } = this.#certificate;
    const isFrom = (fingerprint: string): boolean => {
      const issuer = this.#findCa(fingerprint);
      return issuer !== undefined && isIssuedBy(x509, issuer);
    };
    return isClusterIssued ? !isFrom(ca) : retiring.some(isFrom);
  }

  #reconnect(changes: TlsOptions): void {
    const tls = { ...this.#tls, ...changes };
    const createExtraClient: Session["createExtraClient"] = (overrides) =>
      this.#base.createExtraClient({ tls, ...overrides });
    this.#tls = tls;
    this.session = { ...this.#base, client: createExtraClient(), createExtraClient };
  }
}
