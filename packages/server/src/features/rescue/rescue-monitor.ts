/**
 * Prevents split brain after a rescue. Members exchange reports over the peer port: the rescued side polls the members
 * that it excluded, and every member polls its disconnected peers, so one reachable address on either side is enough.
 * A member that finds itself left behind consults its peers (see `verdict.ts`), fences itself, and informs them.
 */
import { type RescueDetails, type RescueSummary, type RivalMember, sharesUrl } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import { RecentMap } from "../../base/env/recent-map.ts";
import { sleep } from "../../base/env/sleep.ts";
import type { Cluster } from "../../store/membership/cluster.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import { withReachedUrl, type WithReachedUrls } from "../../store/membership/reached-urls.ts";
import {
  excludes,
  type Rescue,
  type RescueReply,
  type RescueReport,
} from "../../store/membership/rescue.ts";
import { describeRescue, fenceMember, fenceRemedy } from "../../member/bootstrap/fence.ts";
import { type RescueRecord, writeRescueRecord } from "./rescue-record.ts";
import type { Transport } from "../../member/interfaces.ts";
import { LinkHistory } from "./link-history.ts";

import { descendsFrom, findObjection, isLeftBehind, mayBeRemoved } from "./verdict.ts";

const POLL_MS = 1_000;
/** After a start, the original of a rescued copy gets this long and an election timeout to appear, in case all members are starting. */
const START_GRACE_MS = 4_000;

export interface RescueMonitorOptions {
  readonly memberId: bigint;
  readonly name: string;
  readonly dataDir: string;
  readonly record: RescueRecord;
  readonly electionTimeoutMs: number;
  readonly cluster: () => Pick<Cluster, "members" | "isRemoved" | "originId">;
  /** The members whose removal is in the log but not applied. */
  readonly leaving: () => readonly bigint[];
  readonly transport: WithReachedUrls<Pick<Transport, "activeSince" | "removePeer">>;
  /** The monotonic time since which the member has had its current leader, if it has one. */
  readonly leaderSinceMs: () => number | undefined;
  readonly isCaughtUp: () => boolean;
  /** Sends a report to a peer URL. Never rejects. If unset, the monitor is disabled. */
  readonly exchange: ((url: string, report: RescueReport) => Promise<RescueReply>) | undefined;
  /** Stops the member's participation in Raft at once. */
  readonly halt: () => void;
  /** Called after the fence has been written and the reachable peers have been informed. */
  readonly onFenced: () => void;
  readonly env: Pick<Env, "clock" | "fs" | "log">;
}

/** Covers a few polls, so that one failed exchange does not hide a rival. */
const RIVAL_RETENTION_MS = 10_000;
const RIVALS_MAX = 32;

function summarize({ id, memberId, name, timeMs }: RescueSummary): RescueSummary {
  return { id, memberId, name, timeMs };
}

export class RescueMonitor {
  readonly #options: RescueMonitorOptions;
  readonly #id: string;
  readonly #startMs: number;
  readonly #links: LinkHistory;
  /** The members on another side of a rescue that were recently in contact, for `kvorumctl status`. */
  readonly #rivals: RecentMap<RivalMember>;
  /** The peers that have received a report since it last changed, with the start of their stream at that time. */
  readonly #informed = new Map<bigint, number | undefined>();
  #record: RescueRecord;
  #fencedBy: Rescue | undefined;
  #deciding: Promise<void> | undefined;
  #saving: Promise<void> = Promise.resolve();
  #isUnsaved = false;
  #isStopped = false;

  constructor(options: RescueMonitorOptions) {
    const { clock } = options.env;
    this.#options = options;
    this.#id = formatId(options.memberId);
    this.#record = options.record;
    this.#startMs = clock.monotonicMs();
    this.#links = new LinkHistory(clock);
    this.#rivals = new RecentMap(clock, RIVAL_RETENTION_MS, RIVALS_MAX);
  }

  get isEnabled(): boolean {
    return this.#options.exchange !== undefined;
  }

  get isFenced(): boolean {
    return this.#fencedBy !== undefined;
  }

  /** Undefined if this member knows of no rescue. */
  get details(): RescueDetails | undefined {
    const { rescues } = this.#record;
    const own = rescues.at(-1);
    const rivals = this.#rivals.values();
    if (own === undefined && !this.isFenced && rivals.length === 0) return undefined;
    return {
      ...(own && { own: summarize(own) }),
      ...(this.#fencedBy && { fencedBy: summarize(this.#fencedBy) }),
      earlier: rescues.slice(0, -1).map(({ id }) => id),
      excluded: rescues.flatMap(({ excluded }) => excluded.map(({ id }) => id)),
      rivals,
    };
  }

  /** True if a rescue of this side excluded the member. That is known before the removal has been applied. */
  isExcluded(id: bigint): boolean {
    return this.#record.rescues.some((rescue) => excludes(rescue, formatId(id)));
  }

  /** Call after connecting to the peers. */
  start(): void {
    if (!this.isEnabled) return;
    // The old members must not mistake a stream from this member for a sign that its original is running.
    for (const { id } of this.#options.cluster().members()) {
      if (this.isExcluded(id)) this.#options.transport.removePeer(id);
    }
    void this.#run();
  }

  /** Resolves when no write to the data directory is in progress. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#saving;
  }

  /**
   * Handles a report from another member and returns the response. `isRemoved` is true if the peer port has identified
   * the sender as a removed member.
   */
  respond(report: RescueReport, isRemoved: boolean): RescueReport {
    this.#receive(report, isRemoved);
    const removed = report.members.filter((text) => {
      const id = BigInt(`0x${text}`);
      return this.#options.cluster().isRemoved(id) && !this.isExcluded(id);
    });
    return { ...this.#report(), removed };
  }

  /**
   * Queries a peer that has reported this member as removed. Resolves to true for an ordinary removal, and to false if
   * a rescue explains the report or the peer does not respond.
   */
  async confirmRemoval(reporterId: bigint): Promise<boolean> {
    if (this.isFenced || this.isExcluded(reporterId)) return false;
    const reporter = this.#peers().find(({ id }) => id === reporterId);
    if (reporter === undefined) return true;
    const reply = await this.#exchange(reporter.peerURLs);
    await this.#deciding;
    if (typeof reply !== "object") return reply !== undefined;
    const local = this.#report();
    const isExplained = reply.rescues.some(
      (rescue) =>
        reply.originId === local.originId && isLeftBehind(local, rescue, { isCaughtUp: true }),
    );
    return !isExplained;
  }

  async #run(): Promise<void> {
    const { env, transport } = this.#options;
    let polling: Promise<unknown> | undefined;
    while (!this.#isStopped) {
      const peers = this.#peers().map(({ id }) => id);
      this.#links.sample(peers, (id) => transport.activeSince(id));
      if (this.#isUnsaved) void this.#save();
      polling ??= Promise.all([this.#pollPeers(), this.#pollExcluded()]).finally(() => {
        polling = undefined;
      });
      await sleep(env.clock, POLL_MS);
    }
  }

  async #pollPeers(): Promise<void> {
    const hasNews = this.isFenced || this.#record.rescues.length > 0;
    const polls = this.#peers().map(async ({ id, peerURLs }) => {
      const sinceMs = this.#options.transport.activeSince(id);
      const isInformed = !hasNews || this.#informed.get(id) === sinceMs;
      // A peer that has not caught up may ignore a fence, so a fenced member keeps reporting it.
      if (sinceMs !== undefined && isInformed && !this.isFenced) return;
      if ((await this.#exchange(peerURLs)) !== undefined) this.#informed.set(id, sinceMs);
    });
    await Promise.all(polls);
  }

  async #pollExcluded(): Promise<void> {
    const reused = this.#members().flatMap(({ peerURLs }) => peerURLs);
    const excluded = this.#record.rescues.flatMap((rescue) => rescue.excluded);
    const polls = excluded.map(async ({ id, name, peerURLs }) => {
      const reply = await this.#send(peerURLs.filter((url) => !sharesUrl([url], reused)));
      if (typeof reply === "string") this.#recordRival({ id, name, isFenced: false });
    });
    await Promise.all(polls);
  }

  /** Like `#send`, for decisions: a member that rejects this one's certificate has told it nothing. */
  async #exchange(urls: readonly string[]): Promise<RescueReply> {
    const reply = await this.#send(urls);
    return reply === "untrusted" ? undefined : reply;
  }

  /** Sends this member's report to each URL of one member, and returns the first reply. */
  async #send(urls: readonly string[]): Promise<RescueReply> {
    const report = this.#report();
    const replies = await Promise.all(
      [...new Set(urls)].map(async (url) => this.#options.exchange?.(url, report)),
    );
    const reply = replies.find((item) => item !== undefined);
    if (typeof reply === "object") this.#receive(reply);
    return reply;
  }

  #receive(report: RescueReport, isRemoved = false): void {
    if (this.#isStopped) return;
    const senderId = BigInt(`0x${report.id}`);
    const isExcluded = this.isExcluded(senderId);
    // A removed member has no authority over this cluster, whatever it reports.
    const isTrusted = !isRemoved && !isExcluded && !this.#options.cluster().isRemoved(senderId);
    if (isTrusted && report.members.includes(this.#id)) this.#adopt(report.rescues);
    const foreign = report.rescues.filter((rescue) => !descendsFrom(this.#record, rescue));
    const latest = foreign.at(-1);
    if (isExcluded || latest !== undefined) {
      const { id, name, fencedBy } = report;
      const isFenced = fencedBy !== undefined;
      this.#recordRival({ id, name, isFenced, ...(latest && { rescue: summarize(latest) }) });
    }
    const local = this.#report();
    if (isExcluded && report.originId === local.originId) this.#withdrawIfRemoved(report);
    if (!isTrusted || this.isFenced || report.originId !== local.originId) return;
    const progress = { isCaughtUp: this.#options.isCaughtUp() };
    const rescue = [...foreign, ...(report.fencedBy ? [report.fencedBy] : [])].find(
      (item) => !local.dismissed.includes(item.id) && isLeftBehind(local, item, progress),
    );
    if (rescue === undefined) return;
    this.#deciding ??= this.#decide(rescue, report).finally(() => {
      this.#deciding = undefined;
    });
  }

  /** Voids this member's rescue if the old cluster had removed it, for the sake of members that do not know yet. */
  #withdrawIfRemoved({ removed }: RescueReport): void {
    const { rescues, dismissed } = this.#record;
    const own = rescues.findLast(({ memberId }) => memberId === this.#id);
    if (own === undefined || dismissed.includes(own.id) || !removed?.includes(this.#id)) return;
    this.#options.env.log.error("this member was rescued after its cluster had removed it", {
      remedy: 'the old cluster keeps serving: stop one of the two; "kvorumctl status" shows them',
    });
    this.#record = { rescues, dismissed: [...dismissed, own.id] };
    void this.#save();
  }

  /** Takes over the rescues of this side from a peer, so that they outlive the rescued member. */
  #adopt(rescues: readonly Rescue[]): void {
    const added = rescues.filter(
      (rescue) =>
        !descendsFrom(this.#record, rescue) &&
        rescue.memberId !== this.#id &&
        !excludes(rescue, this.#id),
    );
    if (added.length === 0) return;
    this.#record = { ...this.#record, rescues: [...this.#record.rescues, ...added] };
    this.#informed.clear();
    void this.#save();
  }

  async #decide(rescue: Rescue, sender: RescueReport): Promise<void> {
    const peers = this.#peers();
    const replies = await Promise.all(peers.map(({ peerURLs }) => this.#exchange(peerURLs)));
    if (this.#isStopped) return;
    const reports = replies.filter((reply) => typeof reply === "object");
    const fromOriginal = replies[peers.findIndex(({ id }) => formatId(id) === rescue.memberId)];
    const objection = findObjection(rescue, this.#report(), reports);
    if (objection !== undefined) return this.#dismiss(rescue, objection);
    const voters = this.#members().flatMap(({ id, isLearner }) => (isLearner ? [] : formatId(id)));
    const replicas = this.#members().flatMap(({ id, isReadReplica }) =>
      isReadReplica ? formatId(id) : [],
    );
    const witnesses = [...reports, sender];
    if (mayBeRemoved(rescue, this.#report(), witnesses, { voters, replicas })) return;
    const { env, electionTimeoutMs } = this.#options;
    const isStarting = env.clock.monotonicMs() - this.#startMs < START_GRACE_MS + electionTimeoutMs;
    const isSettled =
      fromOriginal !== undefined ||
      reports.some(({ id, fencedBy }) => fencedBy && !replicas.includes(id));
    if (isStarting && !isSettled) return;
    await this.#fence(rescue);
  }

  #dismiss(rescue: Rescue, reason: string): Promise<void> {
    this.#options.env.log.error("split brain: a peer was rescued, but this member keeps serving", {
      rescue: describeRescue(rescue),
      reason,
      remedy: 'stop one of the two sides; "kvorumctl status" shows them',
    });
    this.#record = { ...this.#record, dismissed: [...this.#record.dismissed, rescue.id] };
    return this.#save();
  }

  async #fence(rescue: Rescue): Promise<void> {
    const { dataDir, env, halt, onFenced } = this.#options;
    this.#fencedBy = rescue;
    halt();
    env.log.error("this member was removed from the cluster by a rescue; it is fenced", {
      rescue: describeRescue(rescue),
      "data-dir": dataDir,
      remedy: fenceRemedy(dataDir),
    });
    await this.#save();
    await this.#pollPeers();
    onFenced();
  }

  /** Never rejects. After a failure, for example on a full disk, the next poll retries. */
  #save(): Promise<void> {
    const { dataDir, env } = this.#options;
    const isRetry = this.#isUnsaved;
    this.#isUnsaved = false;
    this.#saving = this.#saving
      .then(() => this.#write())
      .catch((error: unknown) => {
        this.#isUnsaved = true;
        if (isRetry) return;
        env.log.error("failed to record a rescue, will retry", { "data-dir": dataDir, error });
      });
    return this.#saving;
  }

  /**
   * A fenced member does not start until an operator deletes the marker. The rescue is recorded as dismissed after the
   * marker is durable, so that deleting the marker is enough to overrule the fence.
   */
  async #write(): Promise<void> {
    const { dataDir, env } = this.#options;
    const { rescues, dismissed } = this.#record;
    const fencedBy = this.#fencedBy;
    if (fencedBy === undefined) return writeRescueRecord(env.fs, dataDir, this.#record);
    await fenceMember(env.fs, dataDir, describeRescue(fencedBy));
    await writeRescueRecord(env.fs, dataDir, { rescues, dismissed: [...dismissed, fencedBy.id] });
  }

  #recordRival(rival: RivalMember): void {
    const known = this.#rivals.get(rival.id);
    const isStored = this.#rivals.set(rival.id, rival);
    if (!isStored || known?.isFenced === rival.isFenced) return;
    this.#options.env.log.warn("a member on the other side of a rescue is running", {
      "remote-peer-id": rival.id,
      "remote-peer-name": rival.name,
      "is-fenced": rival.isFenced,
      remedy: 'run "kvorumctl status"',
    });
  }

  #members(): ClusterMember[] {
    const members = this.#options.cluster().members();
    return members.filter(({ id }) => !this.isExcluded(id));
  }

  #peers(): ClusterMember[] {
    const { memberId, transport } = this.#options;
    return this.#members()
      .filter(({ id }) => id !== memberId)
      .map((peer) => ({
        ...peer,
        peerURLs: withReachedUrl(peer.peerURLs, transport.reachedUrl?.(peer.id)),
      }));
  }

  #report(): RescueReport {
    const { name, cluster, env } = this.#options;
    const sinceMs = this.#options.leaderSinceMs();
    return {
      id: this.#id,
      name,
      originId: cluster().originId?.toString(16) ?? "",
      members: this.#members().map(({ id }) => formatId(id)),
      leaving: this.#options.leaving().map(formatId),
      ...this.#record,
      fencedBy: this.#fencedBy,
      connected: this.#links.connected,
      leaderSinceMs:
        sinceMs === undefined ? undefined : env.clock.wallMs() - env.clock.monotonicMs() + sinceMs,
    };
  }
}
