/** Three members that count how often each write is applied. Raft is reduced to a leader and the duration of an election. */
import {
  EtcdErrors,
  type EtcdStatus,
  FAILOVER_REFUSAL,
  GrpcCode,
  WRITE_ID_EXPIRED,
} from "@kvorum/proto";
import type { VirtualTime } from "./virtual-time.ts";

export const CLUSTER_ID = 7n;
export const SERVER_KINDS = ["Kvorum", "0.6.0", "etcd"] as const;
export type ServerKind = (typeof SERVER_KINDS)[number];

export interface Request {
  readonly method: string;
  /** Identifies the call of a put. */
  readonly key: string;
  readonly needsQuorum: boolean;
  readonly id: string | undefined;
  readonly isQuery: boolean;
  readonly hasLeader: boolean;
  readonly canFailOver: boolean;
  readonly token: string | undefined;
}

export interface Reply {
  /** Undefined for a success. */
  readonly status?: EtcdStatus | undefined;
  readonly isRecorded?: boolean;
  readonly position?: string | undefined;
  /** Undefined if the reply is a proxy's own. */
  readonly memberId?: number;
}

/** "broken" means that the member's connections have ended. */
export type Respond = (reply: Reply | "broken") => void;
export type MemberState = "up" | "dead" | "frozen" | "cut off";

const CUT_OFF = {
  code: GrpcCode.Unavailable,
  message: `${FAILOVER_REFUSAL}no contact with the leader`,
};
const UNKNOWN_SERVICE = { code: GrpcCode.NotFound, message: "unknown service" };
const PROPOSAL_TIMEOUT_MS = 7000;

export class ModelCluster {
  readonly kind: ServerKind;
  readonly members: readonly ModelMember[];
  readonly time: VirtualTime;
  readonly applied: Map<string, number> = new Map();
  /** The token that members accept, while authentication is enabled. */
  token: string | undefined;
  /** The additional time that every member takes for a request that needs a quorum. */
  delayMs = 0;
  hasChangedEpoch = false;
  leader: ModelMember | undefined;
  #epoch = 1;
  #results = new Map<string, Reply>();

  constructor(kind: ServerKind, time: VirtualTime) {
    this.kind = kind;
    this.time = time;
    this.members = [1, 2, 3].map((id) => new ModelMember(id, this));
    this.leader = time.pick(this.members);
  }

  get position(): string | undefined {
    return this.kind === "Kvorum" ? `${this.#epoch}.1` : undefined;
  }

  setState(member: ModelMember, state: MemberState): void {
    member.setState(state);
    if (member !== this.leader || state === "up") return;
    this.leader = undefined;
    this.time.after(this.time.between(300, 2000), () => {
      this.leader = this.time.pick(this.members.filter((each) => each.state === "up"));
      for (const each of this.members) each.resume();
    });
  }

  /** Has the effect of a live restore on write IDs. */
  changeEpoch(): void {
    this.hasChangedEpoch = true;
    this.#epoch++;
    this.#results = new Map();
  }

  /** Appends a write to the log, and applies it. */
  commit({ key, id, token }: Request): Reply {
    if (id !== undefined && !id.startsWith(`${this.#epoch}.`)) return { status: WRITE_ID_EXPIRED };
    const recorded = id === undefined ? undefined : this.#results.get(id);
    if (recorded !== undefined) return recorded;
    // Authentication was enabled while the write was on its way to the log.
    const isDenied = this.token !== undefined && token === undefined;
    const reply = isDenied ? { status: EtcdErrors.userEmpty, isRecorded: id !== undefined } : {};
    if (!isDenied) this.applied.set(key, (this.applied.get(key) ?? 0) + 1);
    if (id !== undefined) this.#results.set(id, reply);
    return reply;
  }
}

export class ModelMember {
  readonly id: number;
  state: MemberState = "up";
  /** Called when the member dies. */
  readonly onDeath: Set<() => void> = new Set();
  readonly #cluster: ModelCluster;
  #waiting: (() => void)[] = [];

  constructor(id: number, cluster: ModelCluster) {
    this.id = id;
    this.#cluster = cluster;
  }

  get url(): string {
    return `member${this.id}:2379`;
  }

  setState(state: MemberState): void {
    this.state = state;
    if (state === "dead") {
      this.#waiting = [];
      for (const listener of [...this.onDeath]) listener();
      this.onDeath.clear();
    }
    this.resume();
  }

  resume(): void {
    for (const step of this.#waiting.splice(0)) step();
  }

  /** A member goes on with a request that its client has canceled, because the proposal may be in the log. */
  receive(request: Request, respond: Respond): void {
    const { kind, time } = this.#cluster;
    let isOver = false;
    const end: Respond = (reply) => {
      if (isOver) return;
      isOver = true;
      this.onDeath.delete(onDeath);
      const position = request.isQuery ? this.#cluster.position : undefined;
      respond(reply === "broken" ? reply : { ...reply, position, memberId: this.id });
    };
    const onDeath = (): void => end("broken");
    /** Runs a step after a delay, once the member is able to. */
    const schedule = (needsQuorum: boolean, step: () => void): void => {
      const attempt = (): void => {
        if (isOver) return;
        if (this.state === "frozen" || (needsQuorum && !this.#hasLeader))
          this.#waiting.push(attempt);
        else step();
      };
      time.after(time.between(1, 15) + (needsQuorum ? this.#cluster.delayMs : 0), attempt);
    };
    this.onDeath.add(onDeath);
    schedule(false, () => {
      const status = this.#refuse(request);
      if (status !== undefined || !request.needsQuorum) return end({ status });
      // The member gives up on a request that waits for a leader.
      if (!this.#hasLeader) {
        time.after(PROPOSAL_TIMEOUT_MS, () =>
          schedule(false, () => end({ status: EtcdErrors.timeout })),
        );
      }
      schedule(true, () => {
        // Only Kvorum 0.7.0 and later reads the ID.
        const write = kind === "Kvorum" ? request : { ...request, id: undefined };
        const reply = request.method === "Put" ? this.#cluster.commit(write) : {};
        schedule(false, () => end(reply));
      });
    });
  }

  get #hasLeader(): boolean {
    return this.state !== "cut off" && this.#cluster.leader !== undefined;
  }

  #refuse({ method, hasLeader, canFailOver, token }: Request): EtcdStatus | undefined {
    const { kind, token: valid } = this.#cluster;
    if (canFailOver && kind !== "etcd" && this.state === "cut off") return CUT_OFF;
    if (hasLeader && !this.#hasLeader) return EtcdErrors.noLeader;
    if (method === "Check") return kind === "etcd" ? UNKNOWN_SERVICE : undefined;
    if (method === "Watch" || valid === undefined || token === valid) return undefined;
    return token === undefined ? EtcdErrors.userEmpty : EtcdErrors.invalidAuthToken;
  }
}
