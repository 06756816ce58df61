/** The work of a running member: the operator's requests, its peers' requests, and renewal if it is a signer. */
import {
  type CertificateIssueRequest,
  EtcdError,
  EtcdErrors,
  GrpcCode,
  type MemberCertificateRequest,
  type RotateCaRequest,
  type RotateCaResponse,
} from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { toError } from "../../base/lib/error-code.ts";
import { Mutex } from "../../base/lib/mutex.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";
import { Admission, type AdmissionOptions } from "./admission.ts";
import { getSchedule, parseCertificates } from "./certificates.ts";
import { type IssuedClientCertificate, requireSigningCa, signClient, signHost } from "./issuer.ts";
import type { Keystore } from "./keystore.ts";
import { SIDES } from "./managed-files.ts";
import type { PeerOperations, PkiCluster, PkiMember } from "./peer-protocol.ts";
import { choosePurposeForm } from "./purpose-form.ts";
import { type Observation, Renewer } from "./renewer.ts";
import { describeFailure, memberLabel, Rotator } from "./rotator.ts";
import { quoteInput } from "../../base/lib/value-error.ts";

/** While nothing changes, a signer asks its peers only this often. */
const QUIET_INTERVAL_MS_MAX = 60_000;
const INTERVAL_MS_MIN = 250;
const CHECKS_PER_LIFETIME = 20;

/** Returns `maxMs`, or less for certificates that are so short-lived that they need it. */
export function checkInterval(ttlMs: number, maxMs: number): number {
  return Math.max(INTERVAL_MS_MIN, Math.min(maxMs, (ttlMs || Infinity) / CHECKS_PER_LIFETIME));
}

/** Certificates may have been issued with a shorter lifetime than this signer's, by another signer or before a restart. */
function quietInterval(observations: readonly Observation[], ttlMs: number): number {
  const lifetimes = observations
    .flatMap(({ report }) => SIDES.map((side) => report?.certificates[side] ?? ""))
    .flatMap((pem) => parseCertificates(pem).slice(0, 1))
    .map((leaf) => getSchedule(leaf).lifetimeMs);
  return Math.min(...[ttlMs, ...lifetimes].map((ms) => checkInterval(ms, QUIET_INTERVAL_MS_MAX)));
}

/** A member that rejects the request will do so again, unless it was starting. */
function hasResponded({ error }: Observation): boolean {
  return error === undefined || (error instanceof EtcdError && error.code !== GrpcCode.Unavailable);
}

export interface CertificateServiceOptions extends Omit<AdmissionOptions, "env"> {
  /** Its `connect` is called only for other members. */
  readonly cluster: PkiCluster;
  readonly env: Env;
}

export class CertificateService {
  readonly admission: Admission;
  /** The operations that this member serves to its peers. */
  readonly operations: PeerOperations;
  readonly #options: CertificateServiceOptions;
  readonly #renewer: Renewer;
  readonly #rotator: Rotator;
  /** Keeps renewal rounds and rotation steps from interleaving. */
  readonly #mutex = new Mutex();
  /** The last round, if it left nothing to do. */
  #quiet:
    | { readonly untilMs: number; readonly keystore: Keystore; readonly connections: string }
    | undefined;

  constructor(options: CertificateServiceOptions) {
    const { local, cluster: remote } = options;
    const connect = (member: PkiMember): PeerOperations =>
      member.id === remote.localId ? this.operations : remote.connect(member);
    this.#options = { ...options, cluster: { ...remote, connect } };
    const admission = new Admission(this.#options);
    this.admission = admission;
    this.#renewer = new Renewer(this.#options);
    this.#rotator = new Rotator({ ...this.#options, renewer: this.#renewer });
    this.operations = {
      sync: async (request) => ({
        ...(await local.sync(request)),
        formerHosts: remote.formerHosts(),
      }),
      request: () => local.request(),
      install: (request) => local.install(request),
      storeKeys: (request) => local.storeKeys(request),
      checkSigner: (request) => admission.checkSigner(request),
      signInvitation: (request) => admission.signInvitation(request),
      signJoiner: (request) => admission.signJoiner(request),
    };
  }

  /** Renews what is due if the member holds a CA key. Call it periodically. */
  async check(): Promise<void> {
    const { local, cluster, names, ttlMs, env } = this.#options;
    if (local.keystore.cas.length === 0) return;
    const nowMs = env.clock.monotonicMs();
    const isRecent = nowMs < (this.#quiet?.untilMs ?? -Infinity);
    const connections = this.#describeConnections();
    if (
      isRecent &&
      names.isSettled &&
      this.#quiet?.keystore === local.keystore &&
      this.#quiet.connections === connections
    ) {
      return;
    }
    await this.#mutex.run(async () => {
      // Peers reject a signer whose own certificate has expired, and an unreachable peer must not delay its renewal.
      const self = cluster.members().filter(({ id }) => id === cluster.localId);
      await this.#renewer.renew(await this.#renewer.observe(self));
      const { keystore } = local;
      const observations = await this.#renewer.observe();
      const failures = await this.#renewer.renew(observations);
      const isQuiet =
        failures.size === 0 && connections !== undefined && observations.every(hasResponded);
      const untilMs = nowMs + quietInterval(observations, ttlMs);
      this.#quiet = isQuiet ? { untilMs, keystore, connections } : undefined;
    });
  }

  /** Changes whenever a peer joins, leaves, reconnects or changes its URLs, and with the shared names. Undefined while a peer is disconnected. */
  #describeConnections(): string | undefined {
    const { cluster, names } = this.#options;
    const peers = cluster.members().filter(({ id }) => id !== cluster.localId);
    const times = peers.map(({ id }) => cluster.connectedSince(id));
    const entries = cluster.members().map(({ peerURLs }) => peerURLs);
    return times.includes(undefined)
      ? undefined
      : [...times, ...entries, names.lists.shared].join();
  }

  async issue({ user, csr, ttl }: CertificateIssueRequest): Promise<IssuedClientCertificate> {
    const { local, tls, env } = this.#options;
    const { allowedNames, allowedHostnames, trustedCaFile } = tls.client;
    if (trustedCaFile === "") {
      throw failedPrecondition(
        "this member does not ask clients for certificates: start it with --client-cert-auth and --trusted-ca-file",
      );
    }
    if (allowedNames.length > 0 && !allowedNames.includes(user)) {
      throw failedPrecondition(
        `members would reject the certificate: add ${quoteInput(user)} to --client-cert-allowed-cn`,
      );
    }
    const keystore = await local.refresh();
    const subject = { user, csr, ttlSeconds: ttl, hosts: allowedHostnames.slice(0, 1) };
    const form = choosePurposeForm(keystore);
    const context = { clock: env.clock, trusted: keystore.clientTrust, form };
    const issued = await signClient(requireSigningCa(keystore, "client"), subject, context);
    env.log.info("issued a client certificate", {
      user,
      "not-after": formatTimestamp(issued.expires),
    });
    return issued;
  }

  async issueMember({
    name,
    hosts,
    csr,
    ttl,
  }: MemberCertificateRequest): Promise<IssuedClientCertificate> {
    const { local, tls, env } = this.#options;
    const { allowedNames, allowedHostnames } = tls.peer;
    const keystore = await local.refresh();
    const required = hosts.length === 0 ? [] : allowedHostnames.slice(0, 1);
    const commonName = allowedNames.includes(name) ? name : allowedNames[0];
    const subject = { name, hosts: [...hosts, ...required], csr, ttlSeconds: ttl, commonName };
    const form = choosePurposeForm(keystore);
    const issued = await signHost(keystore, subject, { clock: env.clock, form });
    env.log.info("issued a member certificate", {
      name,
      hosts,
      "not-after": formatTimestamp(issued.expires),
    });
    return issued;
  }

  /** Resolves to false if the member already had the keys. */
  addSigner(memberId: bigint): Promise<boolean> {
    const { local, cluster } = this.#options;
    return this.#mutex.run(async () => {
      const member = cluster.members().find(({ id }) => id === memberId);
      if (member === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
      const keystore = await local.refresh();
      for (const side of SIDES) requireSigningCa(keystore, side);
      try {
        const { keys } = await cluster.connect(member).sync({ state: local.state });
        const missing = keystore.cas.filter((ca) => !keys.includes(getFingerprint(ca.certificate)));
        if (missing.length > 0) await this.#rotator.sendKeys(member, missing);
        // The others must know the new holder even if it is removed before the next round.
        await this.#renewer.observe();
        return missing.length > 0;
      } catch (cause) {
        const reason = `${memberLabel(member)} ${describeFailure(toError(cause))}`;
        throw new EtcdError(GrpcCode.FailedPrecondition, reason, { cause });
      }
    });
  }

  rotateCa(request: RotateCaRequest): Promise<RotateCaResponse> {
    return this.#mutex.run(() => this.#rotator.rotate(request));
  }
}
