/**
 * Drives a CA rotation. A phase begins only when every member has completed the one before, and all progress is in the
 * members' files, so any holder of the new key can resume it.
 */
import type { X509Certificate } from "node:crypto";
import {
  BlockingMember,
  EtcdError,
  GrpcCode,
  type RotateCaRequest,
  RotateCaResponse,
  type RotationPhase,
} from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import { assert } from "../../base/lib/assert.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { describeTlsError } from "../../transport/tls/rejection-log.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";
import { isIssuedBy } from "../../transport/tls/revocation.ts";
import type { SigningCa } from "../../transport/tls/signing-ca.ts";
import { generateCa } from "./bootstrap.ts";
import {
  findIssuer,
  formatCertificates,
  formatKeys,
  includesCertificate,
  parseCertificates,
  uniqueCertificates,
} from "./certificates.ts";
import { intermediates } from "./issuer.ts";
import type { Keystore } from "./keystore.ts";
import type { LocalMember } from "./local-member.ts";
import type { MemberReport, PkiCluster, PkiMember } from "./peer-protocol.ts";
import { mustUseNewCa, type Observation, type Renewer } from "./renewer.ts";
import { isSameRotation } from "./state.ts";
import { quoteInput } from "../../base/lib/value-error.ts";

type ActiveRotation = NonNullable<Keystore["rotation"]>;

export interface RotatorOptions {
  readonly local: LocalMember;
  readonly cluster: PkiCluster;
  readonly renewer: Renewer;
  readonly env: Pick<Env, "clock" | "random" | "log">;
}

export class Rotator {
  readonly #options: RotatorOptions;

  constructor(options: RotatorOptions) {
    this.#options = options;
  }

  /** Must not run concurrently with another round of the renewer. */
  async rotate({ finish, signers }: RotateCaRequest): Promise<RotateCaResponse> {
    const { local, renewer } = this.#options;
    const observations = await renewer.observe();
    const before = local.keystore.rotation;
    if (finish && before === undefined) {
      throw failedPrecondition(
        "no CA rotation is in progress: start one with kvorumctl cert rotate-ca",
      );
    }
    if (!finish && this.#needsNewCa(observations)) await this.#start(observations, signers);
    for (;;) {
      const { rotation } = local.keystore;
      assert(rotation !== undefined, "a rotation has started");
      const { waitingFor, isChanged } = await this.#completePhase(rotation);
      const next = waitingFor.length === 0 ? nextPhase(rotation.phase, finish) : undefined;
      if (next === undefined) {
        const changed = isChanged || !isSameRotation(rotation, before);
        const { phase, crossChain } = rotation;
        return RotateCaResponse.create({
          phase,
          waitingFor,
          changed,
          isCrossSigned: crossChain !== "",
        });
      }
      const { certificate: _, ...stored } = rotation;
      await local.merge({
        holders: [],
        rotation: { ...stored, generation: stored.generation + 1, phase: next },
      });
    }
  }

  /** An unfinished rotation is replaced only if its key is lost, or is in the hands of a removed member. */
  #needsNewCa(observations: readonly Observation[]): boolean {
    const { local, cluster } = this.#options;
    const { rotation } = local.keystore;
    if (rotation === undefined || rotation.phase === "complete") return true;
    const fingerprint = getFingerprint(rotation.certificate);
    const holders = local.state.holders.filter(({ ca }) => ca === fingerprint);
    if (holders.some(({ id }) => cluster.isRemoved(BigInt(`0x${id}`)))) return true;
    return observations.every(({ report }) => report?.keys.includes(fingerprint) === false);
  }

  async #start(observations: readonly Observation[], requested: readonly bigint[]): Promise<void> {
    const { local, cluster, env } = this.#options;
    const { keystore } = local;
    checkCanRotate(keystore, observations);
    const unknown = requested.find((id) => !observations.some(({ member }) => member.id === id));
    if (unknown !== undefined) {
      throw new EtcdError(GrpcCode.NotFound, `signer ${unknown.toString(16)} is not a member`);
    }
    const current = observations.filter(({ report }) => report?.keys.length !== 0);
    const signers = requested.length > 0 ? requested : current.map(({ member }) => member.id);
    const ca = await generateCa(env);
    const rotation = {
      generation: (keystore.state.rotation?.generation ?? 0) + 1,
      phase: "distributing",
      ca: ca.certificate.toString(),
      retiring: formatCertificates(this.#findRetiring(observations)),
      crossChain: await crossSign(ca.certificate, keystore),
      signers: [...new Set([cluster.localId, ...signers])].map((id) => id.toString(16)),
    } as const;
    await local.merge({ holders: [], rotation }, [ca.key]);
  }

  /** Returns the CAs that issued a member's certificate or whose key a member has held. */
  #findRetiring(observations: readonly Observation[]): X509Certificate[] {
    const { keystore, state } = this.#options.local;
    const { trusted, rotation } = keystore;
    const issuers = observations.flatMap(({ report }) =>
      reportedChains(report).flatMap((chain) => findIssuer(chain, trusted) ?? []),
    );
    const held = trusted.filter((ca) =>
      state.holders.some((holder) => holder.ca === getFingerprint(ca)),
    );
    const unfinished = parseCertificates(`${rotation?.retiring}${rotation?.ca}`);
    return uniqueCertificates([...issuers, ...held, ...unfinished]).filter((ca) =>
      includesCertificate(trusted, ca),
    );
  }

  /** Does the work of the current phase, and returns the members that have not completed it. */
  async #completePhase(rotation: ActiveRotation) {
    const { local, renewer } = this.#options;
    const ca = local.keystore.heldCa(rotation.certificate);
    const before = await renewer.observe();
    if (ca === undefined && rotation.phase !== "complete") throw noKeyError(rotation, before);
    const failures = await renewer.renew(before);
    if (ca !== undefined && rotation.phase === "distributing") {
      for (const observation of before.filter((item) => lacksKey(item, rotation))) {
        await this.sendKeys(observation.member, [ca]).catch((error: Error) => {
          failures.set(observation.member.id, error.message);
        });
      }
    }
    const waitingFor = (await renewer.observe()).flatMap((observation) => {
      const { id: memberId, name } = observation.member;
      const reason = findPendingWork(observation, rotation);
      if (reason === undefined) return [];
      return [BlockingMember.create({ memberId, name, reason: failures.get(memberId) ?? reason })];
    });
    const pending = before.filter((item) => findPendingWork(item, rotation) !== undefined);
    return { waitingFor, isChanged: pending.length > waitingFor.length };
  }

  /** Records the member as a holder first: a key that may have arrived counts as exposed if the member is removed. */
  async sendKeys(member: PkiMember, cas: readonly SigningCa[]): Promise<void> {
    const { local, cluster, env } = this.#options;
    const holder = { id: member.id.toString(16), name: member.name };
    await local.merge({
      holders: cas.map((ca) => ({ ...holder, ca: getFingerprint(ca.certificate) })),
    });
    await cluster.connect(member).storeKeys({ keys: formatKeys(cas.map(({ key }) => key)) });
    env.log.info("sent the CA key to a member", { "member-id": holder.id, name: member.name });
  }
}

function nextPhase(phase: RotationPhase, finish: boolean): RotationPhase | undefined {
  if (phase === "distributing") return "overlapping";
  if (!finish || phase === "complete") return undefined;
  return phase === "overlapping" ? "retiring" : "complete";
}

/** Returns the chain that lets clients of the current CA verify certificates of `ca`, or an empty string. */
async function crossSign(ca: X509Certificate, keystore: Keystore): Promise<string> {
  const current = keystore.signingCa("peer");
  const { rotation } = keystore;
  const isUnknownToClients = rotation?.phase === "overlapping" && rotation.crossChain === "";
  // The parents of an intermediate CA may limit the path length, and are not known here.
  if (current?.certificate.checkIssued(current.certificate) !== true || isUnknownToClients) {
    return "";
  }
  const cross = await current.crossSign(ca);
  return cross === undefined ? "" : cross + intermediates(current.certificate, rotation);
}

function reportedChains(report: MemberReport | undefined): X509Certificate[][] {
  return Object.values(report?.certificates ?? {}).map(parseCertificates);
}

export function memberLabel({ id, name }: PkiMember): string {
  return `member ${name === "" ? id.toString(16) : quoteInput(name)}`;
}

/** Describes why a member cannot take part in a rotation, in words that follow its name. */
export function describeFailure(error: Error): string {
  if (error instanceof EtcdError) return `reports an error: ${error.message}`;
  const code = errorCode(error) ?? "";
  // Node.js closes the connection without an alert if it rejects a client's certificate.
  if (/_ALERT_|^ECONNRESET$|^EPIPE$/.test(code)) {
    return (
      `closed the TLS connection (${describeTlsError(error)}), as it does if it rejects this member's certificate: ` +
      'find the reason in its log, under "rejected connection on peer endpoint"'
    );
  }
  if (/CERT|SIGNATURE|^ERR_(?:SSL|TLS)_|^EPROTO$/.test(code)) {
    return `failed the TLS handshake (${describeTlsError(error)}): check its certificate with kvorumctl cert status`;
  }
  return `is unreachable (${error.message}): start it, or remove it`;
}

const NOT_MANAGED =
  "has certificate files that you provided, which the cluster does not replace: " +
  "rotate the CA by hand (docs/guides/certificates.md), or replace the member with an invited one";

function checkCanRotate(keystore: Keystore, observations: readonly Observation[]): void {
  const { client, peer } = keystore.sides;
  if (peer.trusted.length === 0) {
    throw failedPrecondition(
      "rotating the CA needs peer mTLS: replace the files by hand (docs/guides/certificates.md)",
    );
  }
  for (const { member, report, error } of observations) {
    if (error !== undefined) {
      throw failedPrecondition(`${memberLabel(member)} ${describeFailure(error)}`);
    }
    if (!report.isManaged) throw failedPrecondition(`${memberLabel(member)} ${NOT_MANAGED}`);
  }
  const issuer = keystore.issuer("peer");
  if (
    client.trusted.length > 0 &&
    issuer !== undefined &&
    !includesCertificate(client.trusted, issuer)
  ) {
    throw failedPrecondition(
      "clients and peers have separate CAs, which a rotation would merge: replace the files by hand (docs/guides/certificates.md)",
    );
  }
}

function lacksKey({ member, report }: Observation, rotation: ActiveRotation): boolean {
  if (report === undefined || !rotation.signers.includes(member.id.toString(16))) return false;
  return !report.keys.includes(getFingerprint(rotation.certificate));
}

function findPendingWork(observation: Observation, rotation: ActiveRotation): string | undefined {
  const { report, error } = observation;
  if (error !== undefined) return describeFailure(error);
  if (!report.isManaged) return NOT_MANAGED;
  if (!isSameRotation(report.state.rotation, rotation)) {
    return "is in another phase of the rotation";
  }
  if (rotation.phase === "distributing" && lacksKey(observation, rotation)) {
    return "has not received the new CA key";
  }
  const hasMoved = reportedChains(report).every(([leaf]) => {
    return leaf === undefined || isIssuedBy(leaf, rotation.certificate);
  });
  return mustUseNewCa(rotation) && !hasMoved ? "has no certificate of the new CA yet" : undefined;
}

function noKeyError(rotation: ActiveRotation, observations: readonly Observation[]): EtcdError {
  const fingerprint = getFingerprint(rotation.certificate);
  const holder = observations.find(({ report }) => report?.keys.includes(fingerprint));
  return failedPrecondition(
    holder === undefined
      ? "no reachable member holds the new CA key: start its signer, or remove it and run kvorumctl cert rotate-ca"
      : `this member lacks the new CA key: send the request to ${memberLabel(holder.member)}`,
  );
}
