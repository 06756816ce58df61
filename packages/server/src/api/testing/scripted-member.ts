/** A stub member. Methods that the test does not override throw "not scripted". */
import { EtcdError, type WatchCreateRequest, WatchResponse } from "@kvorum/proto";
import type { MemberInterface, WatchSink, WatchStreamInterface } from "../../member/interfaces.ts";
import { ANONYMOUS } from "../../store/auth/caller.ts";

export const CLUSTER_ID = 0xcdf818194e3a8c32n;
export const MEMBER_ID = 0x8e9e05c52164694dn;

function notScripted(): never {
  throw new EtcdError(2, "not scripted");
}

export interface ScriptedMember extends MemberInterface {
  leaderId: bigint;
  isLearner: boolean;
  currentRevision: number;
  readonly watchStreams: ScriptedWatchStream[];
  loseLeader(): void;
}

/** Records the requests to a watch stream. */
export class ScriptedWatchStream implements WatchStreamInterface {
  readonly sink: WatchSink;
  readonly created: WatchCreateRequest[] = [];
  readonly canceled: number[] = [];
  progressRequests = 0;
  resumes = 0;
  isClosed = false;
  onClose: () => void = () => undefined;
  /** If set, `create` throws this error. */
  createError: Error | undefined;

  constructor(sink: WatchSink) {
    this.sink = sink;
  }

  create(request: WatchCreateRequest, onCreated: (watchId: number) => void): number {
    if (this.createError !== undefined) throw this.createError;
    const id = request.watchId === 0 ? this.created.length : request.watchId;
    this.created.push(request);
    onCreated(id);
    return id;
  }

  cancel(watchId: number): boolean {
    this.canceled.push(watchId);
    return watchId < this.created.length;
  }

  readonly watcherBytes = 0;

  release(): void {}

  evict(): void {}

  end(): Promise<void> {
    return Promise.resolve();
  }

  requestProgress(): void {
    this.progressRequests += 1;
    this.sink.send(WatchResponse.create({ watchId: -1 }));
  }

  resume(): void {
    this.resumes += 1;
  }

  close(): void {
    this.isClosed = true;
    this.onClose();
  }
}

export function createScriptedMember(script: Partial<ScriptedMember> = {}): ScriptedMember {
  const leaderLostListeners = new Set<() => void>();
  const watchStreams: ScriptedWatchStream[] = [];
  const member: ScriptedMember = {
    id: MEMBER_ID,
    leaderId: MEMBER_ID,
    expectsLeader: false,
    failoverReason: undefined,
    redirectError: undefined,
    isRedirecting: false,
    onRedirect: () => undefined,
    memoryError: undefined,
    isLearner: false,
    checkHealth: () => Promise.resolve([]),
    currentRevision: 42,
    watchStreams,
    headerFields: () => ({ clusterId: CLUSTER_ID, memberId: MEMBER_ID, raftTerm: 7 }),
    getLogPosition: () => undefined,
    onLeaderLost: (listener) => {
      leaderLostListeners.add(listener);
      return () => leaderLostListeners.delete(listener);
    },
    loseLeader: () => {
      for (const listener of leaderLostListeners) listener();
    },
    openWatchStream: (sink) => {
      const stream = new ScriptedWatchStream(sink);
      watchStreams.push(stream);
      return stream;
    },
    isAuthEnabled: false,
    withCredentials: () => member,
    withClient: (_client, credentials) =>
      credentials ? member.withCredentials(credentials) : member,
    withMeter: () => member,
    withCall: () => member,
    withLogin: () => member,
    withFixedUser: () => member,
    requireExtension: notScripted,
    checkLinearizable: () => Promise.resolve(),
    verifyCredentials: () => undefined,
    getCaller: () => ANONYMOUS,
    checkRoot: () => undefined,
    checkUser: () => undefined,
    authenticate: notScripted,
    changeAuth: notScripted,
    authStatus: notScripted,
    userGet: notScripted,
    userList: notScripted,
    roleGet: notScripted,
    roleList: notScripted,
    range: notScripted,
    rangeStream: notScripted,
    put: notScripted,
    deleteRange: notScripted,
    txn: notScripted,
    compact: notScripted,
    leaseGrant: notScripted,
    leaseRevoke: notScripted,
    leaseRenew: notScripted,
    leaseTimeToLive: notScripted,
    leaseLeases: notScripted,
    memberAdd: notScripted,
    memberRemove: notScripted,
    memberUpdate: notScripted,
    memberPromote: notScripted,
    memberList: notScripted,
    status: notScripted,
    alarm: notScripted,
    hash: notScripted,
    hashKV: notScripted,
    defragment: notScripted,
    moveLeader: notScripted,
    recordBackup: notScripted,
    snapshot: notScripted,
  };
  return Object.assign(member, script);
}
