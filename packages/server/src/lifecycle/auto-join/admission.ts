/** The leader's side of `--auto-join`: admits an applicant under a new ID, in place of its earlier identity. */
import { EtcdError, EtcdErrors, GrpcCode, sharesUrl } from "@kvorum/proto";
import type { Log } from "../../env/env.ts";
import { toError } from "../../lib/error-code.ts";
import { isSocketUrl, parseUrl } from "../../lib/member-url.ts";
import { failedPrecondition } from "../../lib/status-errors.ts";
import { quoteInput } from "../../lib/value-error.ts";
import type { Member as RunningMember } from "../../member/member.ts";
import { computeMemberId, formatId, type Member } from "../../membership/member.ts";
import type {
  AdmitRequest,
  AdmitResponse,
  AutoJoinPeers,
  AutoJoinSettings,
  PeerCredential,
} from "./protocol.ts";

export interface AdmissionOptions {
  readonly member: RunningMember;
  readonly settings: Pick<AutoJoinSettings, "token" | "isOpen">;
  readonly peers: Pick<AutoJoinPeers, "probe">;
  readonly log: Log;
}

export class Admission {
  readonly #options: AdmissionOptions;
  #isBusy = false;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /** Rejects with `EtcdError`. Raft drops a membership change while another is pending, so one runs at a time. */
  async admit(
    request: AdmitRequest,
    credential: PeerCredential | undefined,
  ): Promise<AdmitResponse> {
    this.#authorize(request, credential);
    if (this.#isBusy) throw new EtcdError(GrpcCode.Unavailable, "another member is joining");
    this.#isBusy = true;
    try {
      return await this.#admit(request, credential);
    } finally {
      this.#isBusy = false;
    }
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
      throw failedPrecondition(
        "this cluster authenticates clients, so --auto-join needs peer certificates: " +
          "set --peer-client-cert-auth, --peer-trusted-ca-file and https:// peer URLs on all members",
      );
    }
    const { memberName = request.name, hasMemberId } = credential;
    if (hasMemberId === true || memberName !== request.name) {
      const owner =
        hasMemberId === true ? "an earlier member ID" : `member ${quoteInput(memberName)}`;
      throw failedPrecondition(
        `the peer certificate belongs to ${owner}: issue one for ${quoteInput(request.name)} with kvorumctl cert issue-member`,
      );
    }
    const uncovered = hostsOf(request.peerUrls).find((host) => !credential.isValidFor(host));
    if (uncovered === undefined) return;
    throw failedPrecondition(
      `the peer certificate is not valid for ${uncovered}: add that host to its subject alternative names`,
    );
  }

  async #admit(
    request: AdmitRequest,
    credential: PeerCredential | undefined,
  ): Promise<AdmitResponse> {
    const { member, log } = this.#options;
    const { membership, core } = member;
    if (!member.isLeader) throw EtcdError.from(EtcdErrors.notLeader);
    await core.reads.wait();
    // Selected before the applicant is asked, so that a delayed request cannot remove an identity that it got since.
    const earlier = core.members.filter((known) => isEarlierIdentity(known, request));
    for (const known of earlier) checkReplaceable(known, credential);
    await this.#checkApplicant(request);
    for (const known of earlier) {
      this.#checkStopped(known);
      await membership.memberRemove(known.id);
      log.warn("removed a member that is being replaced", {
        "member-id": formatId(known.id),
        name: request.name,
        "peer-urls": known.peerURLs,
      });
    }
    const peerUrls = [...request.peerUrls];
    // Unlike an ID from the clock, this one cannot repeat.
    const id = computeMemberId(peerUrls, request.requestId);
    await (request.isReadReplica
      ? membership.addReadReplica(peerUrls, id)
      : membership.memberAdd(peerUrls, true, id));
    log.info("admitted a member", { "member-id": formatId(id), name: request.name });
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
      if (response.requestId === requestId) continue;
      throw failedPrecondition(`the leader reaches another process at ${url}`);
    }
  }

  #checkStopped({ id, name, peerURLs }: Member): void {
    const { identity, core } = this.#options.member;
    if (id !== identity.memberId && core.transport.activeSince(id) === undefined) return;
    throw failedPrecondition(
      `member ${quoteInput(name)} is still running at ${peerURLs.join(", ")}: ` +
        "stop it to have it replaced, or choose another --name",
    );
  }
}

function hostsOf(urls: readonly string[]): string[] {
  return urls
    .map((url) => parseUrl(url))
    .filter((url) => !isSocketUrl(url))
    .map(({ hostname }) => hostname);
}

function isEarlierIdentity(known: Member, { name, peerUrls }: AdmitRequest): boolean {
  return known.name === name || sharesUrl(known.peerURLs, peerUrls);
}

/** A certificate replaces only the member on its own host, or the one that it names, which may have moved. */
function checkReplaceable(known: Member, credential: PeerCredential | undefined): void {
  if (credential === undefined) return;
  const { commonName, memberName } = credential;
  if (known.name !== "" && (memberName ?? commonName) === known.name) return;
  if (known.name !== "" && memberName !== undefined) {
    throw failedPrecondition(
      `member ${quoteInput(known.name)} has that peer URL, and the peer certificate belongs to member ${quoteInput(memberName)}: ` +
        `use another URL, or run kvorumctl member remove ${formatId(known.id)}`,
    );
  }
  if (hostsOf(known.peerURLs).every((host) => credential.isValidFor(host))) return;
  throw failedPrecondition(
    `member ${quoteInput(known.name)} is at ${known.peerURLs.join(", ")}, and the peer certificate names neither ` +
      `that host nor that member: if it is lost, run kvorumctl member remove ${formatId(known.id)}`,
  );
}
