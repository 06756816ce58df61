/**
 * Carries out the recorded address changes in a running member. They bypass Raft at first, because stale peer URLs are
 * what prevents a quorum: the member dials the new URLs as well as the listed ones. Only the member that has moved
 * updates the member list, so the cluster is unaffected until it runs at its new address.
 */
import { areSameUrls, type MoveDetails, sharesUrl } from "@kvorum/proto";
import type { Env } from "../../base/env/env.ts";
import { tryStat } from "../../base/env/file-io.ts";
import { FilePoller } from "../../base/env/file-poller.ts";
import { toError } from "../../base/lib/error-code.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import {
  FINISHED_FILE,
  LIST_REQUEST_FILE,
  LIST_RESULT_FILE,
  type MemberList,
  type Move,
  MoveFiles,
  MOVES_FILE,
} from "./moves-file.ts";

export interface MoverOptions {
  readonly env: Pick<Env, "clock" | "fs" | "log">;
  readonly dataDir: string;
  readonly localId: bigint;
  /** The peer URLs that this process advertises. */
  readonly localUrls: readonly string[];
  readonly members: () => readonly ClusterMember[];
  /** Resolves once the member has reached a quorum, so that its member list is current. */
  readonly ready: Promise<void>;
  /** Returns the last applied entry, and the last that a restart would not have to learn from a quorum again. */
  readonly progress: () => { readonly appliedIndex: number; readonly durableIndex: number };
  readonly updateMember: (id: bigint, peerURLs: string[]) => Promise<unknown>;
  /** Receives the new URLs of other members, and whether this member runs at an address that it was moved to. */
  readonly onChange: (planned: ReadonlyMap<bigint, readonly string[]>, hasMoved: boolean) => void;
}

export class Mover {
  readonly #options: MoverOptions;
  readonly #files: MoveFiles;
  /** The unfinished moves. */
  #pending: readonly Move[] = [];
  /** The last move of this member, finished or not. */
  #own: Move | undefined;
  /** By move, the applied index at which the member list first reflected it. */
  readonly #listedAt = new Map<string, number>();
  #isReady = false;
  #isUpdating = false;
  #isStopped = false;
  #lastError = "";
  #poller: FilePoller | undefined;

  constructor(options: MoverOptions) {
    this.#options = options;
    this.#files = new MoveFiles(options.env.fs, options.dataDir);
    options.ready.then(
      () => (this.#isReady = true),
      () => undefined, // The daemon reports a failed start.
    );
  }

  /** Resolves once the recorded moves are in effect. Never rejects. */
  async start(): Promise<void> {
    const paths = [MOVES_FILE, FINISHED_FILE, LIST_REQUEST_FILE].map((name) =>
      this.#files.path(name),
    );
    this.#poller = new FilePoller(this.#options.env, paths, () => this.#poll());
    await this.#poller.poll();
    const own = this.#pending.find((move) => move === this.#own);
    if (own === undefined || this.#hasMoved) return;
    this.#options.env.log.warn("this member was moved, but its flags advertise other peer URLs", {
      "peer-urls": own.peerURLs,
      remedy: "put the new address in the listen and advertise flags, and restart the member",
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#poller?.stop();
  }

  /** Returns the URLs that a member is moving to, or none. */
  plannedUrls(id: bigint): readonly string[] {
    return this.#pending.find(({ memberId }) => memberId === formatId(id))?.peerURLs ?? [];
  }

  /** The hosts that this member has left. */
  get formerHosts(): readonly string[] {
    return this.#hasMoved ? (this.#own?.formerHosts ?? []) : [];
  }

  get details(): MoveDetails[] {
    return this.#pending
      .filter(({ id }) => !this.#listedAt.has(id))
      .map(({ memberId: id, peerURLs }) => ({ id, peerURLs }));
  }

  get #hasMoved(): boolean {
    return this.#own !== undefined && areSameUrls(this.#own.peerURLs, this.#options.localUrls);
  }

  /** Resolves to true while a move can advance without a change to the files. */
  async #poll(): Promise<boolean> {
    try {
      await this.#step();
      return this.#pending.length > 0 || !this.#isReady;
    } catch (error) {
      this.#logFailure(error);
      return true;
    }
  }

  async #step(): Promise<void> {
    const { localId, members, onChange } = this.#options;
    const { moves, finished } = await this.#files.readMoves();
    const ids = members().map(({ id }) => formatId(id));
    this.#own = moves.find(({ memberId }) => memberId === formatId(localId));
    this.#pending = moves.filter(
      (move) => ids.includes(move.memberId) && !finished.includes(move.id),
    );
    const planned = this.#pending.map(
      (move) => [BigInt(`0x${move.memberId}`), move.peerURLs] as const,
    );
    onChange(new Map(planned), this.#hasMoved);
    await this.#serveListRequest();
    if (!this.#isReady) return;
    const durable = this.#pending.filter((move) => this.#advance(move)).map(({ id }) => id);
    if (durable.length === 0) return;
    const earlier = finished.filter((id) => moves.some((move) => move.id === id));
    await this.#files.write(FINISHED_FILE, [...earlier, ...durable]);
  }

  /** Returns true once the member list on disk reflects the move. */
  #advance(move: Move): boolean {
    const { members, progress } = this.#options;
    const { appliedIndex, durableIndex } = progress();
    const member = members().find(({ id }) => formatId(id) === move.memberId);
    if (member === undefined) return false;
    if (!this.#listedAt.has(move.id)) {
      if (areSameUrls(member.peerURLs, move.peerURLs)) this.#listedAt.set(move.id, appliedIndex);
      else if (move === this.#own && this.#hasMoved) this.#updateList(member, move);
    }
    return durableIndex >= (this.#listedAt.get(move.id) ?? Infinity);
  }

  /**
   * Peer URLs are unique, so members that exchange addresses would wait for each other. A member whose new URL is still
   * listed therefore releases its old one first. Its peers dial the URLs that it announces in the meantime.
   */
  #updateList({ id, peerURLs: listed }: ClusterMember, move: Move): void {
    const { members, updateMember } = this.#options;
    const isTaken = members().some(
      (other) => other.id !== id && sharesUrl(other.peerURLs, move.peerURLs),
    );
    const placeholder = `${move.peerURLs[0]?.split(":")[0]}://moving-${move.memberId}.invalid:2380`;
    const peerURLs = isTaken ? [placeholder] : [...move.peerURLs];
    if (this.#isUpdating || areSameUrls(listed, peerURLs)) return;
    this.#isUpdating = true;
    void updateMember(id, peerURLs)
      .catch((error: unknown) => this.#logFailure(error))
      .finally(() => (this.#isUpdating = false));
  }

  async #serveListRequest(): Promise<void> {
    const { env, localId, members } = this.#options;
    const request = this.#files.path(LIST_REQUEST_FILE);
    if ((await tryStat(env.fs, request)) === undefined) return;
    const list: MemberList = {
      localId: formatId(localId),
      members: members().map(({ id, name, peerURLs, clientURLs }) => {
        return { id: formatId(id), name, peerURLs, clientURLs };
      }),
    };
    await this.#files.write(LIST_RESULT_FILE, list);
    await env.fs.remove(request);
  }

  #logFailure(error: unknown): void {
    const { message } = toError(error);
    if (this.#isStopped || message === this.#lastError) return;
    this.#lastError = message;
    this.#options.env.log.warn("failed to apply an address change, will retry", { error });
  }
}
