/** Holds a client's last valid certificates, and reloads them from their files or their callback. */
import { X509Certificate } from "node:crypto";
import { promises as fs } from "node:fs";
import { resolve } from "node:path";
import { isError } from "@kvorum/proto";
import { type CertificatesMessage, channels } from "../diagnostics/channels.ts";
import {
  type Certificates,
  PEM_FIELDS,
  type PemField,
  toCertificates,
} from "../net/certificates.ts";
import { checkCertificates, checkReplacement, readPemFile } from "../net/check-certificates.ts";
import type { TlsOptions } from "../net/verify-host.ts";
import { CallScope, TIMER_MS_MAX } from "./call-scope.ts";

const FILE_INTERVAL_MS = 1000;
const CALLBACK_INTERVAL_MS = 10_000;
/** Handshakes cause at most one reload in this time. */
const HANDSHAKE_INTERVAL_MS = 1000;
/** A callback that never settles must not prevent all later reloads. */
const RELOAD_TIMEOUT_MS = 60_000;

export interface StoreOptions {
  readonly closed: AbortSignal;
  readonly log?: ((level: "warn", message: string, fields: { error: string }) => void) | undefined;
  readonly onChange: () => void;
}

export class CertificateStore {
  readonly #tls: TlsOptions;
  readonly #options: StoreOptions;
  readonly #files: Partial<Record<PemField, string>> = {};
  readonly #used = new WeakMap<object, Certificates>();
  #current: Certificates;
  #isLoaded: boolean;
  #error: Error | undefined;
  #reloading: Promise<void> | undefined;
  #reloadedAt = -Infinity;
  #timer: NodeJS.Timeout | undefined;

  /** Throws if the options or their files are invalid. */
  constructor(tls: TlsOptions, options: StoreOptions) {
    this.#tls = tls;
    this.#options = options;
    this.#current = toCertificates(tls);
    for (const field of PEM_FIELDS) this.#addFile(field, tls[`${field}File`]);
    const { cert, key } = this.#current;
    this.#isLoaded = !tls.getCertificates || tls.isValidated === true;
    if (this.#isLoaded) this.#reloadedAt = performance.now();
    // The callback may supply the other half of the pair.
    const isWhole = this.#isLoaded || !cert === !key;
    if (isWhole && tls.isValidated !== true) checkCertificates(this.#current, this.#files);
    options.closed.addEventListener("abort", () => clearInterval(this.#timer));
  }

  get current(): Certificates {
    return this.#current;
  }

  /** The reason why no handshake is possible yet. */
  get failure(): string | undefined {
    if (this.#isLoaded) return undefined;
    return `cannot load the certificates: ${this.#error?.message ?? "tls.getCertificates has not returned"}`;
  }

  /** Waits for the callback's first result. */
  async load(): Promise<void> {
    if (!this.#isLoaded) await this.#reloadIfDue();
    if (!this.#isLoaded) throw new Error(this.failure);
  }

  /** Returns the certificates for a handshake. It does not wait for the reload, so a slow source delays no failover. */
  use(connection: object): Certificates {
    const { getCertificates, reloadIntervalMs } = this.#tls;
    this.#used.set(connection, this.#current);
    if ((getCertificates || Object.keys(this.#files).length > 0) && !this.#options.closed.aborted) {
      const intervalMs =
        reloadIntervalMs ?? (getCertificates ? CALLBACK_INTERVAL_MS : FILE_INTERVAL_MS);
      this.#timer ??= setInterval(
        () => void this.reload(),
        Math.min(intervalMs, TIMER_MS_MAX),
      ).unref();
      void this.#reloadIfDue();
    }
    return this.#current;
  }

  isOutdated(connection: object): boolean {
    return (this.#used.get(connection) ?? this.#current) !== this.#current;
  }

  /** Never rejects. */
  reload(): Promise<void> {
    return (this.#reloading ??= new CallScope(RELOAD_TIMEOUT_MS, this.#options.closed)
      .unref()
      .race(this.#read())
      .then((certificates) => this.#accept(certificates))
      .catch((error: unknown) => this.#report(isError(error) ? error : new Error(String(error))))
      .finally(() => {
        this.#reloading = undefined;
        this.#reloadedAt = performance.now();
      }));
  }

  async #reloadIfDue(): Promise<void> {
    if (performance.now() - this.#reloadedAt >= HANDSHAKE_INTERVAL_MS) await this.reload();
  }

  #addFile(field: PemField, path: unknown): void {
    if (path === undefined || path === null || field in this.#current) return;
    this.#current[field] = readPemFile(field, path);
    // The process may change its working directory.
    this.#files[field] = resolve(path as string);
  }

  /** Reads by path, because Kubernetes replaces a secret through a symbolic link, which a file watcher would miss. */
  async #read(): Promise<Certificates> {
    const next = { ...this.#current };
    for (const field of PEM_FIELDS) {
      const path = this.#files[field];
      // A pipe can be read only once.
      if (path !== undefined && (await fs.stat(path)).isFile())
        next[field] = await fs.readFile(path);
    }
    if (!this.#tls.getCertificates) return next;
    const result: unknown = await this.#tls.getCertificates();
    const returned = typeof result === "object" && result !== null ? toCertificates(result) : {};
    // A misspelled field would otherwise leave the client with the system's CAs.
    if (Object.keys(returned).length > 0 || (this.#isLoaded && result))
      return { ...next, ...returned };
    throw new TypeError("tls.getCertificates must return an object with ca, cert or key");
  }

  #accept(next: Certificates): void {
    const isSame = (field: PemField): boolean =>
      next[field]?.toString() === this.#current[field]?.toString();
    if (PEM_FIELDS.every(isSame) && !next.cert === !next.key) {
      this.#isLoaded = true;
      if (this.#error !== undefined) this.#report(undefined);
      return;
    }
    checkCertificates(next, this.#files);
    checkReplacement(next, this.#current);
    const wasLoaded = this.#isLoaded;
    this.#current = next;
    this.#isLoaded = true;
    if (wasLoaded) this.#options.onChange();
    this.#report(undefined);
  }

  #report(error: Error | undefined): void {
    const { closed, log } = this.#options;
    if (closed.aborted || (error && error.message === this.#error?.message)) return;
    this.#error = error;
    if (error) log?.("warn", "failed to reload certificates", { error: error.message });
    const cert = this.#isLoaded ? this.#current.cert : undefined;
    const expiresAt = cert && new Date(new X509Certificate(cert).validTo);
    channels.certificates.publish({ error, expiresAt } satisfies CertificatesMessage);
  }
}
