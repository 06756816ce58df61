/**
 * The cluster's side of `--auto-join`: authenticates an applicant by its peer certificate, and finds its earlier
 * identity. From there on it joins like an invited member (`../join/joining-members.ts`).
 */
import { EtcdError, EtcdErrors, GrpcCode, sharesUrl } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import type { PeerOrigin } from "../../base/lib/membership-audit.ts";
import { toError } from "../../base/lib/error-code.ts";
import { isSocketUrl, parseUrl } from "../../base/lib/member-url.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { quoteInput } from "../../base/lib/value-error.ts";
import type { Member as RunningMember } from "../../member/member.ts";
import {
  computeMemberId,
  formatId,
  isPlainLearner,
  type ClusterMember,
} from "../../store/membership/member.ts";
import type { RunningJoin } from "../join/feature.ts";
import type {
  AdmitRequest,
  AdmitResponse,
  AutoJoinPeers,
  AutoJoinSettings,
  LocalSettings,
  PeerCredential,
  Sender,
  SettingsResponse,
} from "./protocol.ts";
import { readSettingsRecord } from "./settings-record.ts";

/** An applicant retries twice a second, so the same refusal is audited only this often. */
const REFUSAL_INTERVAL_MS = 60_000;
const REFUSALS_MAX = 64;

export type JoinableMember = RunningMember<{ join: RunningJoin }>;

export interface AdmissionOptions {
  readonly member: JoinableMember;
  readonly settings: Pick<AutoJoinSettings, "token" | "isOpen">;
  readonly local: Pick<LocalSettings, "share">;
  readonly peers: Pick<AutoJoinPeers, "probe" | "checkRelease">;
  readonly env: Pick<Env, "clock" | "log">;
}

export class Admission {
  readonly #options: AdmissionOptions;
  /** When each refusal was last audited. */
  readonly #refusals = new Map<string, number>();
  #isBusy = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  async getSettings(request: AdmitRequest, sender: Sender): Promise<SettingsResponse> {
    const { member, local } = this.#options;
    try {
      this.#authorize(request, sender.credential);
    } catch (error) {
      this.#auditRefusal(request, sender, error);
      throw error;
    }
    await member.core.reads.wait();
    return { ...(await local.share()), saved: readSettingsRecord(member, request.name) };
  }

  /** Rejects with `EtcdError`. Raft drops a membership change while another is pending, so one runs at a time. */
  async admit(request: AdmitRequest, sender: Sender): Promise<AdmitResponse> {
    if (this.#isBusy) throw new EtcdError(GrpcCode.Unavailable, "another member is joining");
    this.#isBusy = true;
    try {
      this.#authorize(request, sender.credential);
      return await this.#admit(request, sender);
    } catch (error) {
      this.#auditRefusal(request, sender, error);
      throw withRemedy(error, this.#options.member, request);
    } finally {
      this.#isBusy = false;
    }
  }

  #audit(
    { name, peerUrls, isReadReplica }: AdmitRequest,
    sender: Sender,
    { memberId, error }: { readonly memberId?: bigint; readonly error?: unknown },
  ): void {
    const change = { origin: toOrigin(sender), memberId, name, peerUrls, isReadReplica };
    this.#options.member.features.join.audit({ action: "member.join", ...change })(error);
  }

  #auditRefusal(request: AdmitRequest, sender: Sender, error: unknown): void {
    const nowMs = this.#options.env.clock.monotonicMs();
    const host = sender.address.replace(/:\d+$/, "");
    const key = [host, sender.credential?.commonName, request.name, toError(error).message].join();
    if (nowMs - (this.#refusals.get(key) ?? -Infinity) < REFUSAL_INTERVAL_MS) return;
    if (this.#refusals.size >= REFUSALS_MAX) this.#refusals.clear();
    this.#refusals.set(key, nowMs);
    this.#audit(request, sender, { error });
  }

  #authorize(request: AdmitRequest, credential: PeerCredential | undefined): void {
    const { member, settings } = this.#options;
    if (request.token !== settings.token) {
      throw failedPrecondition("the cluster has another --initial-cluster-token");
    }
    if (request.clusterId !== formatId(member.identity.clusterId)) {
      throw failedPrecondition("the request is for another cluster");
    }
    if (credential === undefined) {
      if (settings.isOpen && !member.auth.isEnabled) return;
      throw denied(
        "this cluster authenticates clients, so --auto-join needs peer certificates: " +
          "set --peer-client-cert-auth, --peer-trusted-ca-file and https:// peer URLs on all members",
      );
    }
    const { memberName = request.name, hasMemberId } = credential;
    if (hasMemberId === true || memberName !== request.name) {
      const owner =
        hasMemberId === true ? "an earlier member ID" : `member ${quoteInput(memberName)}`;
      throw denied(
        `the peer certificate belongs to ${owner}: issue one for ${quoteInput(request.name)} with kvorumctl cert issue-member`,
      );
    }
    const uncovered = hostsOf(request.peerUrls).find((host) => !credential.isValidFor(host));
    if (uncovered === undefined) return;
    throw denied(
      `the peer certificate is not valid for ${uncovered}: add that host to its subject alternative names`,
    );
  }

  async #admit(request: AdmitRequest, sender: Sender): Promise<AdmitResponse> {
    const { member, env } = this.#options;
    const {
      core,
      features: { join },
    } = member;
    const { name, isReadReplica } = request;
    if (!member.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
    await core.reads.wait();
    // Selected before the applicant is asked, so that a delayed request cannot remove an identity that it got since.
    const replaces = core.members.filter((known) => isEarlierIdentity(known, request));
    for (const known of replaces) checkReplaceable(known, sender.credential);
    await this.#checkApplicant(request);
    checkCapabilities(member, request);
    const peerURLs = [...request.peerUrls];
    // Unlike an ID from the clock, this one cannot repeat.
    const id = computeMemberId(peerURLs, request.requestId);
    const addition = { id, peerURLs, isReadReplica, replaces, origin: toOrigin(sender) };
    await join.joining.add(addition, () => join.service.admissions.recordAutoJoin(id, name));
    this.#audit(request, sender, { memberId: id });
    env.log.info("admitted a member", { "member-id": formatId(id), name });
    const members = core.members.map(({ id, peerURLs }) => ({
      id: formatId(id),
      peerUrls: peerURLs,
    }));
    return { memberId: formatId(id), members };
  }

  /** Proves that the leader can reach the applicant, and that no member is running at its URLs. */
  async #checkApplicant({ peerUrls, requestId }: AdmitRequest): Promise<void> {
    for (const url of peerUrls) {
      const response = await this.#options.peers.probe(url).catch((error: unknown) => {
        throw failedPrecondition(`the leader cannot reach ${url}: ${toError(error).message}`);
      });
      if (response.requestId !== requestId) {
        throw failedPrecondition(`the leader reaches another process at ${url}`);
      }
      await this.#options.peers.checkRelease?.(url);
    }
  }
}

function denied(reason: string): EtcdError {
  return new EtcdError(GrpcCode.PermissionDenied, reason);
}

function toOrigin({ address, credential }: Sender): PeerOrigin {
  return { address, certificateName: credential?.commonName };
}

/** A member that lacks a capability which the log needs would be added, and then receive no entries. */
function checkCapabilities({ core }: JoinableMember, { capabilities }: AdmitRequest): void {
  const lacking = core.state.cluster.neededCapabilities.find(
    (name) => !capabilities.includes(name),
  );
  if (lacking === undefined) return;
  throw failedPrecondition(
    `the cluster uses ${lacking}, which this member's release lacks: upgrade this host`,
  );
}

/** Names the members that keep an applicant out. Only an operator can tell whether they are gone for good. */
function withRemedy(
  error: unknown,
  { core, identity, features }: JoinableMember,
  request: AdmitRequest,
): unknown {
  if (!(error instanceof EtcdError)) return error;
  const { joining } = features.join;
  const remedies = core.members.flatMap((member) => {
    if (member.id === identity.memberId || isEarlierIdentity(member, request)) return [];
    const label = `${member.name || formatId(member.id)} at ${member.peerURLs.join(", ")}`;
    const remove = `\`kvorumctl member remove ${formatId(member.id)}\``;
    const isDown = core.transport.activeSince(member.id) === undefined;
    if (error.is(EtcdErrors.unhealthy) && !member.isLearner && isDown) {
      return `voter ${label} is down: start it or, if it is gone for good, run ${remove}`;
    }
    if (!error.is(EtcdErrors.tooManyLearners) || !isPlainLearner(member)) return [];
    if (isDown) return `learner ${label} is down: start it, or run ${remove}`;
    if (joining.findRecord(member.id) !== undefined) return `learner ${label} is still joining`;
    return `learner ${label} awaits promotion: run \`kvorumctl member promote ${formatId(member.id)}\``;
  });
  return new EtcdError(error.code, [error.message, ...remedies].join("; "));
}

function hostsOf(urls: readonly string[]): string[] {
  return urls
    .map((url) => parseUrl(url))
    .filter((url) => !isSocketUrl(url))
    .map(({ hostname }) => hostname);
}

function isEarlierIdentity(known: ClusterMember, { name, peerUrls }: AdmitRequest): boolean {
  return known.name === name || sharesUrl(known.peerURLs, peerUrls);
}

/** A certificate replaces only the member on its own host, or the one that it names, which may have moved. */
function checkReplaceable(known: ClusterMember, credential: PeerCredential | undefined): void {
  if (credential === undefined) return;
  const { commonName, memberName } = credential;
  if (known.name !== "" && (memberName ?? commonName) === known.name) return;
  if (known.name !== "" && memberName !== undefined) {
    throw denied(
      `member ${quoteInput(known.name)} has that peer URL, and the peer certificate belongs to member ${quoteInput(memberName)}: ` +
        `use another URL, or run \`kvorumctl member remove ${formatId(known.id)}\``,
    );
  }
  if (hostsOf(known.peerURLs).every((host) => credential.isValidFor(host))) return;
  throw denied(
    `member ${quoteInput(known.name)} is at ${known.peerURLs.join(", ")}, and the peer certificate names neither ` +
      `that host nor that member: if it is lost, run \`kvorumctl member remove ${formatId(known.id)}\``,
  );
}
