/**
 * A signer's side of renewal: asks every member for its certificates, and replaces those that are due. The signer dials,
 * because a member whose certificate has expired can still be reached, but can no longer authenticate as a client.
 */
import type { X509Certificate } from "node:crypto";
import { getCommonName } from "@kvorum/proto/go";
import type { Env } from "../../base/env/env.ts";
import {
  getPurpose,
  getPurposeForm,
  getRestoreTime,
  isClientPortOnly,
  type PurposeForm,
} from "../../base/lib/certificate-purpose.ts";
import { toError } from "../../base/lib/error-code.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";
import { isIssuedBy } from "../../transport/tls/revocation.ts";
import { findIssuer, getSchedule, notBeforeMs, parseCertificates } from "./certificates.ts";
import { type MemberSubject, readRequestedKey, servingCa, signMember } from "./issuer.ts";
import type { Keystore } from "./keystore.ts";
import type { LocalMember } from "./local-member.ts";
import { type Side, SIDES } from "./managed-files.ts";
import {
  chooseHosts,
  getPeerHosts,
  listHosts,
  type NameLists,
  withoutSharedNames,
  withSharedNames,
} from "./member-hosts.ts";
import type { MemberReport, PkiCluster, PkiMember } from "./peer-protocol.ts";
import { choosePurposeForm } from "./purpose-form.ts";
import type { SharedNames } from "./shared-names.ts";
import { toState } from "./state.ts";

/** Certificates record whole seconds, and signing takes a moment. */
const LIFETIME_SLACK_MS = 60_000;

/** A member's report, or why there is none. */
export type Observation =
  | { readonly member: PkiMember; readonly report: MemberReport; readonly error?: undefined }
  | { readonly member: PkiMember; readonly report?: undefined; readonly error: Error };

export interface RenewerOptions {
  readonly local: LocalMember;
  readonly cluster: PkiCluster;
  readonly names: SharedNames;
  /** 0 if certificates expire with the CA. */
  readonly ttlMs: number;
  readonly env: Pick<Env, "clock" | "log">;
}

export class Renewer {
  readonly #options: RenewerOptions;
  /** The last renewal error of each member, so that a lasting one is logged once. */
  readonly #errors = new Map<bigint, string>();
  readonly #violations = new Map<bigint, string | undefined>();

  constructor(options: RenewerOptions) {
    this.#options = options;
  }

  /** Exchanges states with members, by default all. */
  async observe(
    members: readonly PkiMember[] = this.#options.cluster.members(),
  ): Promise<Observation[]> {
    const { cluster, local } = this.#options;
    const observeMember = async (member: PkiMember): Promise<Observation> => {
      try {
        const report = await cluster.connect(member).sync({ state: local.state });
        await local.merge(toState(report.state));
        return { member, report };
      } catch (error) {
        return { member, error: toError(error) };
      }
    };
    return Promise.all(members.map(observeMember));
  }

  /** Renews the certificates that are due. Returns the errors of the members whose renewal failed. */
  async renew(observations: readonly Observation[]): Promise<Map<bigint, string>> {
    const { local, cluster, names } = this.#options;
    const lists = await names.confirm();
    const { keystore } = local;
    const isComplete = observations.length >= cluster.members().length;
    const failures = new Map<bigint, string>();
    if (!keystore.isSigner) return failures;
    for (const { member, report } of observations) {
      if (report === undefined) continue;
      try {
        await this.#renewMember(member, report, { keystore, observations, isComplete, lists });
        this.#errors.delete(member.id);
      } catch (error) {
        failures.set(member.id, toError(error).message);
        this.#logFailure(member, toError(error).message);
      }
    }
    return failures;
  }

  async #renewMember(member: PkiMember, report: MemberReport, round: Round): Promise<void> {
    const { cluster, ttlMs, env } = this.#options;
    const { keystore } = round;
    const form = choosePurposeForm(keystore);
    const permitted = { ...report, hosts: await this.#permittedHosts(member, report, keystore) };
    this.#observeNames(member, report);
    const due = [];
    for (const side of SIDES) {
      const chain = parseCertificates(report.certificates[side] ?? "");
      const [leaf] = chain;
      if (leaf === undefined) continue;
      const context = {
        ...round,
        member,
        report: permitted,
        form,
        ttlMs,
        nowMs: env.clock.wallMs(),
      };
      const { isChanged, ...names } = await this.#chooseNames(side, leaf, context);
      if (isDue(side, chain, { ...context, hasOtherHosts: isChanged }))
        due.push({ side, leaf, names });
    }
    if (due.length === 0) return;
    const operations = cluster.connect(member);
    const { csr } = await operations.request({});
    const publicKey = await readRequestedKey(Buffer.from(csr, "base64"));
    const notAfterMs = ttlMs > 0 ? env.clock.wallMs() + ttlMs : undefined;
    const certificates: Partial<Record<Side, string>> = {};
    for (const { side, leaf, names } of due) {
      const subject = {
        memberId: member.id,
        commonName: getCommonName(leaf),
        ...names,
        publicKey,
        notAfterMs,
        form,
        // A signer with the operator's own certificate does not know the time.
        restoredMs: keystore.restoredMs ?? getRestoreTime(leaf),
      };
      certificates[side] = await signMember(servingCa(keystore, side), subject, keystore.rotation);
    }
    await operations.install({ certificates });
    this.#observeNames(member, { ...report, certificates });
  }

  #observeNames({ id }: PkiMember, { certificates, hosts }: MemberReport): void {
    const [leaf] = parseCertificates(certificates.client ?? "");
    if (leaf !== undefined) this.#options.names.observe(id, { leaf, hosts });
  }

  async #chooseNames(
    side: Side,
    leaf: X509Certificate,
    { member, report, keystore, lists }: Omit<DueContext, "hasOtherHosts">,
  ): Promise<Pick<MemberSubject, "hosts" | "isClientPortOnly"> & { readonly isChanged: boolean }> {
    const { cluster, names } = this.#options;
    if (side === "peer") {
      const hosts = withoutSharedNames(
        report.hosts,
        names.lists.shared,
        getPeerHosts(member, cluster),
      );
      return chooseHosts(leaf, { member, report: { ...report, hosts }, cluster });
    }
    const own = chooseHosts(leaf, { member, report, cluster });
    const wasMarked = isClientPortOnly(leaf);
    if (lists === undefined) return { ...own, isClientPortOnly: wasMarked };
    const ca = servingCa(keystore, side);
    const hosts = await withSharedNames(own.hosts, lists, { ca, advertised: report.hosts });
    const present = new Set(listHosts(leaf));
    const isMarked = wasMarked || lists.shared.length > 0;
    const isSame = hosts.length === present.size && hosts.every((host) => present.has(host));
    return { hosts, isClientPortOnly: isMarked, isChanged: !isSame || isMarked !== wasMarked };
  }

  /** Omits the hosts that the CA forbids, so that they do not hold up the renewal. */
  async #permittedHosts(
    { id, name }: PkiMember,
    { hosts }: MemberReport,
    keystore: Keystore,
  ): Promise<string[]> {
    const ca = servingCa(keystore, "peer");
    const violations = await Promise.all(hosts.map((host) => ca.findViolation({ hosts: [host] })));
    const error = violations.find((violation) => violation !== undefined);
    if (error !== undefined && error !== this.#violations.get(id)) {
      const fields = { "member-id": id.toString(16), name, error };
      this.#options.env.log.warn("cannot add a host to a member's certificate", fields);
    }
    this.#violations.set(id, error);
    return hosts.filter((_, index) => violations[index] === undefined);
  }

  #logFailure({ id, name }: PkiMember, error: string): void {
    if (this.#errors.get(id) === error) return;
    this.#errors.set(id, error);
    const fields = { "member-id": id.toString(16), name, error };
    this.#options.env.log.warn("failed to renew a member's certificate", fields);
  }
}

interface Round {
  readonly keystore: Keystore;
  readonly observations: readonly Observation[];
  /** False if only some members were asked. */
  readonly isComplete: boolean;
  /** Undefined if the signer cannot confirm that it has the current names. */
  readonly lists: NameLists | undefined;
}

interface DueContext extends Round {
  readonly member: PkiMember;
  readonly report: MemberReport;
  readonly ttlMs: number;
  readonly nowMs: number;
  readonly hasOtherHosts: boolean;
  readonly form: PurposeForm;
}

function isDue(side: Side, chain: readonly X509Certificate[], context: DueContext): boolean {
  const { keystore, member, report, ttlMs, nowMs } = context;
  const { rotation } = keystore;
  const leaf = chain[0]!;
  const ca = servingCa(keystore, side).certificate;
  const isCurrent = isIssuedBy(leaf, ca);
  if (!isCurrent && mustUseNewCa(rotation)) return true;
  const issuer = isCurrent ? ca : findIssuer([leaf], keystore.trusted);
  // Never moving to an older CA keeps two signers with different keys from undoing each other's work.
  const hasNewerCa = issuer !== undefined && notBeforeMs(issuer) > notBeforeMs(ca);
  const mayMove = !isCurrent && !hasNewerCa && allTrustSigner(context);
  const purpose = getPurpose(leaf);
  if (purpose?.kind !== "member") {
    // Release 0.2.0 issued the certificate if the member has the CA key too. Any other is the operator's own.
    return mayMove && issuer !== undefined && report.keys.includes(getFingerprint(issuer));
  }
  const { renewAtMs, overdueAtMs, lifetimeMs } = getSchedule(leaf);
  if (hasNewerCa && nowMs < overdueAtMs) return false;
  const hasObsoleteChain =
    rotation?.phase === "complete" && chain.length > 1 && isIssuedBy(leaf, rotation.certificate);
  return (
    nowMs >= renewAtMs ||
    // A clock that was ahead when the certificate was issued has since been corrected.
    nowMs < notBeforeMs(leaf) ||
    (ttlMs > 0 && lifetimeMs > ttlMs + LIFETIME_SLACK_MS) ||
    purpose.memberId !== member.id ||
    context.hasOtherHosts ||
    // Only in one direction, because signers switch at different times.
    (context.form === "directoryName" && getPurposeForm(leaf) === "uri") ||
    hasObsoleteChain ||
    mayMove
  );
}

/** Without a cross certificate, moving to the new CA locks out clients that lack it, so the move waits for `--finish`. */
export function mustUseNewCa(rotation: Keystore["rotation"]): boolean {
  if (rotation?.phase === "overlapping") return rotation.crossChain !== "";
  return rotation?.phase === "retiring";
}

/** Reports whether members may move to this signer's CA, which the operator has introduced by hand. */
function allTrustSigner({ keystore, observations, isComplete }: Round): boolean {
  if (keystore.isRotating || !isComplete) return false;
  const peerCa = getFingerprint(servingCa(keystore, "peer").certificate);
  return observations.every(({ report }) => report?.trusted.includes(peerCa) === true);
}
