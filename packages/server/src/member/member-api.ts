/**
 * Implements the client-facing interface that `api/` calls. Routes each request, with its caller, to the responsible
 * service, and performs the permission checks that the services do not.
 */
import type {
  AlarmRequest,
  AlarmResponse,
  AuthenticateRequest,
  AuthenticateResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  HashKVRequest,
  HashKVResponse,
  HashResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  Member as MemberMessage,
  MemberFault,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  StatusResponse,
  TxnRequest,
  TxnResponse,
  WatchCreateRequest,
} from "@kvorum/proto";
import { ANONYMOUS, type Caller, MEMBER, type GetCaller } from "../store/auth/caller.ts";
import type { LoginCall } from "../store/auth/passwords.ts";
import { type CallState, checkNotCanceled } from "../base/lib/call-state.ts";
import { getHost, identifyClient } from "../base/lib/client-share.ts";
import type { ReadMemory } from "../base/memory/read-memory.ts";
import type { AsyncResult } from "../base/lib/reply.ts";
import type { WriteId } from "../base/lib/write-id.ts";
import type { Member } from "./member.ts";
import type { RedirectError } from "../base/lib/redirect-error.ts";
import type {
  AddedMember,
  SnapshotFileStream,
  SnapshotOptions,
  ClientConnection,
  Credentials,
  HeaderFields,
  MemberInterface,
  WatchSink,
  WatchId,
  WatchStreamInterface,
  CallMeter,
  WatcherMeter,
} from "./interfaces.ts";
import type { AuthChangeKind, AuthChanges, RaftRequest } from "../store/state/raft-request.ts";
import { encodeMarkedRequest } from "../store/state/write-results/marked-request.ts";
import type { EmptyResponse } from "../store/state/apply.ts";
import { followLogin } from "./follow-login.ts";
import { WatchAccess } from "./watch-access.ts";

const FIRST_AUTH_REVISION = 1;
const NO_CREDENTIALS: Credentials = { token: undefined, certificateName: undefined };

export class MemberApi implements MemberInterface {
  readonly getCaller: GetCaller;
  readonly #member: Member;
  readonly #credentials: Credentials;
  #call: CallState | undefined;
  #byClient: WeakMap<ClientConnection, MemberApi> | undefined;

  private constructor(member: Member, credentials: Credentials, getCaller: GetCaller) {
    this.#member = member;
    this.#credentials = credentials;
    this.getCaller = getCaller;
  }

  /** The API for unauthenticated clients. */
  static forClients(member: Member): MemberApi {
    return new MemberApi(member, NO_CREDENTIALS, () => ANONYMOUS);
  }

  /** The API for internal use, with all permissions. */
  static internal(member: Member): MemberApi {
    return new MemberApi(member, NO_CREDENTIALS, () => MEMBER);
  }

  get isAuthEnabled(): boolean {
    return this.#member.auth.isEnabled;
  }

  withCredentials(credentials: Credentials, connection?: ClientConnection): MemberApi {
    const { auth } = this.#member;
    const { meter } = credentials;
    const source = connection ?? meter?.connection.transport;
    const address = meter?.connection.host ?? getHost(source?.address ?? "");
    const client = { address, name: "", connection: source?.id, meter };
    let caller: Caller | undefined;
    const getCaller = (): Caller => {
      // A token can expire at any time, whereas a certificate's caller changes only with the auth revision.
      if (credentials.token === undefined && caller?.authRevision === auth.revision) return caller;
      const { user, authRevision } = auth.resolveForAuthorization(credentials);
      caller = { kind: "client", user, authRevision, client };
      return caller;
    };
    return new MemberApi(this.#member, credentials, getCaller);
  }

  withClient(client: ClientConnection, credentials: Credentials = NO_CREDENTIALS): MemberInterface {
    const { token, certificateName } = credentials;
    const isAnonymous = credentials === NO_CREDENTIALS;
    const scopes = (this.#byClient ??= new WeakMap());
    const last = scopes.get(client);
    const isSame =
      last !== undefined &&
      (last.#credentials === NO_CREDENTIALS) === isAnonymous &&
      last.#credentials.token === token &&
      last.#credentials.certificateName === certificateName;
    if (isSame) return last;
    const scoped = isAnonymous
      ? this.#withoutCredentials(client)
      : this.withCredentials({ token, certificateName }, client);
    scopes.set(client, scoped);
    return scoped;
  }

  #withoutCredentials(client: ClientConnection): MemberApi {
    const caller = { ...ANONYMOUS, client: identifyClient(client) };
    return new MemberApi(this.#member, NO_CREDENTIALS, () => caller);
  }

  withMeter(meter: CallMeter): MemberInterface {
    const { transport, host: address } = meter.connection;
    const { token, certificateName } = this.#credentials;
    const credentials = { token, certificateName, meter };
    if (this.#credentials !== NO_CREDENTIALS) {
      meter.identify(credentials);
      return this.withCredentials(credentials);
    }
    const { id: connection, certificateName: name = "" } = transport;
    if (!this.isAuthEnabled) meter.identify({ token, certificateName: name });
    const client = { address, name, connection, meter };
    const caller = { ...ANONYMOUS, client };
    return new MemberApi(this.#member, credentials, () => caller);
  }

  withCall(call: CallState | undefined): MemberInterface {
    const scoped = new MemberApi(this.#member, this.#credentials, () => {
      const { kind, user, authRevision, client } = this.getCaller();
      return { kind, user, authRevision, client, call };
    });
    scoped.#call = call;
    return scoped;
  }

  withLogin(): MemberInterface {
    if (this.#credentials.token === undefined) return this;
    const getCaller = followLogin(this.#member.core.state, this.getCaller);
    return new MemberApi(this.#member, this.#credentials, getCaller);
  }

  withFixedUser(): MemberInterface {
    if (this.#credentials.token === undefined) return this;
    const { user, client } = this.getCaller();
    return new MemberApi(this.#member, this.#credentials, () => {
      const authRevision = user === "" ? 0 : this.#member.auth.revision;
      return { kind: "client", user: authRevision === 0 ? "" : user, authRevision, client };
    });
  }

  async requireExtension(feature: string): Promise<void> {
    await this.#member.core.reads.wait();
    this.#member.rules.checkExtension(feature);
  }

  checkRoot(): void {
    this.#member.auth.checkRoot(this.getCaller);
  }

  /** For the changes that go to Raft at once, without waiting in the proposal queue. */
  #checkClusterChange(): void {
    this.checkRoot();
    checkNotCanceled(this.#call);
  }

  checkUser(): void {
    this.#member.auth.checkUser(this.getCaller);
  }

  verifyCredentials(): AsyncResult<void> | undefined {
    return this.#member.auth.verifyCredentials(this.#credentials);
  }

  get id(): bigint {
    return this.#member.identity.memberId;
  }

  get leaderId(): bigint {
    return this.#member.leaderId;
  }

  get memoryError(): string | undefined {
    return this.#member.memory.writeError;
  }

  get failoverReason(): string | undefined {
    return this.#member.health.failoverReason;
  }

  get redirectError(): RedirectError | undefined {
    return this.#member.redirector.error;
  }

  get isRedirecting(): boolean {
    const { error, spaceError } = this.#member.redirector;
    return (error ?? spaceError) !== undefined;
  }

  onRedirect(listener: (error: RedirectError) => void): void {
    this.#member.redirector.onRedirect(listener);
  }

  get expectsLeader(): boolean {
    return !this.#member.leaderLoss.isLost && this.#member.core.replication.expectsLeader;
  }

  get isLearner(): boolean {
    return this.#member.isLearner && !this.#member.isReadReplica && !this.#member.rules.isShadow();
  }

  checkHealth(): Promise<readonly MemberFault[]> {
    return this.#member.health.check();
  }

  checkLinearizable(): Promise<void> {
    return this.#member.health.checkLinearizable();
  }

  get currentRevision(): number {
    return this.#member.watches.currentRevision;
  }

  headerFields(): HeaderFields {
    return this.#member.headerFields();
  }

  getLogPosition(used?: WriteId): string | undefined {
    const { writeResults, applied } = this.#member.core.state;
    return writeResults.getPosition(applied.index, used);
  }

  /** True for a resend whose result is recorded. A quota that the first attempt has used up must not reject it. */
  #isRecorded(kind: "put" | "txn" | "leaseGrant", message: object): boolean {
    const write = this.#call?.writeAttempt;
    if (write?.isResend !== true) return false;
    const request = { kind, message, caller: ANONYMOUS } as RaftRequest;
    const { writeResults } = this.#member.core.state;
    return writeResults.find(encodeMarkedRequest(0n, request, write.id)) !== undefined;
  }

  onLeaderLost(listener: () => void): () => void {
    return this.#member.leaderLoss.onLost(listener);
  }

  range(request: RangeRequest, memory?: ReadMemory): AsyncResult<RangeResponse> | RangeResponse {
    return this.#member.kv.range(request, this.getCaller, memory);
  }

  rangeStream(request: RangeRequest, memory?: ReadMemory): AsyncIterable<RangeResponse> {
    return this.#member.kv.rangeStream(request, this.getCaller, memory);
  }

  put(request: PutRequest): AsyncResult<PutResponse> {
    const { kv, core } = this.#member;
    if (!this.#isRecorded("put", request)) return kv.put(request, this.getCaller);
    return core.proposals.submit("put", request, this.getCaller(), { isRepeat: true });
  }

  deleteRange(request: DeleteRangeRequest, memory?: ReadMemory): AsyncResult<DeleteRangeResponse> {
    return this.#member.kv.deleteRange(request, this.getCaller, memory);
  }

  txn(request: TxnRequest, memory?: ReadMemory): AsyncResult<TxnResponse> {
    const { kv } = this.#member;
    if (!this.#isRecorded("txn", request)) return kv.txn(request, this.getCaller, memory);
    return kv.repeatTxn(request, this.getCaller, memory);
  }

  compact(request: CompactionRequest): Promise<CompactionResponse> {
    return this.#member.kv.compact(request, this.getCaller);
  }

  leaseGrant(request: LeaseGrantRequest): AsyncResult<LeaseGrantResponse> {
    const { leases, core } = this.#member;
    if (!this.#isRecorded("leaseGrant", request)) return leases.leaseGrant(request, this.getCaller);
    return core.proposals.submit("leaseGrant", request, this.getCaller(), { isRepeat: true });
  }

  leaseRevoke(request: LeaseRevokeRequest): AsyncResult<LeaseRevokeResponse> {
    return this.#member.leases.leaseRevoke(request, this.getCaller);
  }

  leaseRenew(id: bigint): AsyncResult<number> {
    return this.#member.leases.leaseRenew(id, this.getCaller);
  }

  leaseTimeToLive(
    request: LeaseTimeToLiveRequest,
    memory?: ReadMemory,
  ): Promise<LeaseTimeToLiveResponse> {
    return this.#member.leases.leaseTimeToLive(request, this.getCaller, memory);
  }

  leaseLeases(memory?: ReadMemory): Promise<LeaseLeasesResponse> {
    return this.#member.leases.leaseLeases(this.getCaller, memory);
  }

  async authenticate(
    request: AuthenticateRequest,
    call?: LoginCall,
  ): Promise<AuthenticateResponse> {
    let response: AuthenticateResponse | undefined;
    try {
      response = await this.#member.auth.authenticate(request, call);
      return response;
    } finally {
      this.#credentials.meter?.checkedPassword(response !== undefined);
    }
  }

  changeAuth<K extends AuthChangeKind>(
    kind: K,
    request: AuthChanges[K]["message"],
    authRevision: number = Infinity,
  ): Promise<EmptyResponse> {
    return this.#member.auth.change(kind, request, () => {
      const caller = this.getCaller();
      if (caller.authRevision <= authRevision) return caller;
      // A change that was planned while auth was disabled must fail as outdated, not as unauthenticated.
      return { ...caller, authRevision: Math.max(authRevision, FIRST_AUTH_REVISION) };
    });
  }

  authStatus(): Promise<AuthStatusResponse> {
    return this.#member.auth.status();
  }

  userGet(name: string): Promise<AuthUserGetResponse> {
    return this.#member.auth.userGet(name, this.getCaller);
  }

  userList(): Promise<AuthUserListResponse> {
    return this.#member.auth.userList(this.getCaller);
  }

  roleGet(role: string): Promise<AuthRoleGetResponse> {
    return this.#member.auth.roleGet(role, this.getCaller);
  }

  roleList(): Promise<AuthRoleListResponse> {
    return this.#member.auth.roleList(this.getCaller);
  }

  async memberAdd(
    peerURLs: string[],
    isLearner: boolean,
    options?: { readonly name?: string },
  ): Promise<AddedMember> {
    this.#checkClusterChange();
    return this.#member.membership.memberAdd(peerURLs, isLearner, { ...options, call: this.#call });
  }

  async memberRemove(id: bigint): Promise<MemberMessage[]> {
    this.#checkClusterChange();
    return this.#member.membership.memberRemove(id);
  }

  async memberUpdate(id: bigint, peerURLs: string[]): Promise<MemberMessage[]> {
    this.#checkClusterChange();
    return this.#member.membership.memberUpdate(id, peerURLs);
  }

  async memberPromote(id: bigint): Promise<MemberMessage[]> {
    this.#checkClusterChange();
    return this.#member.membership.memberPromote(id);
  }

  async memberList(linearizable: boolean): Promise<MemberMessage[]> {
    this.#member.auth.checkAuthenticated(this.getCaller);
    return this.#member.membership.memberList(linearizable);
  }

  status(): StatusResponse {
    this.#member.auth.checkAuthenticated(this.getCaller);
    return this.#member.maintenance.status();
  }

  async alarm(request: AlarmRequest): Promise<AlarmResponse> {
    this.#member.auth.checkAuthenticated(this.getCaller);
    return this.#member.maintenance.alarm(request, this.getCaller);
  }

  async hash(): Promise<HashResponse> {
    this.checkRoot();
    return this.#member.maintenance.hash();
  }

  async hashKV(request: HashKVRequest): Promise<HashKVResponse> {
    this.checkRoot();
    return this.#member.maintenance.hashKV(request);
  }

  async defragment(): Promise<void> {
    this.checkRoot();
    return this.#member.maintenance.defragment();
  }

  async moveLeader(targetId: bigint): Promise<void> {
    this.#checkClusterChange();
    return this.#member.maintenance.moveLeader(targetId);
  }

  async snapshot(options: SnapshotOptions = {}): Promise<SnapshotFileStream> {
    this.checkRoot();
    const { maintenance, lastBackup, health } = this.#member;
    const onBackup = options.defersBackupRecord ? undefined : () => void lastBackup.record();
    return maintenance.currentSnapshot(options, health, onBackup);
  }

  async recordBackup(clusterId: bigint): Promise<boolean> {
    this.checkRoot();
    if (clusterId !== this.#member.identity.clusterId) return false;
    await this.#member.lastBackup.record();
    return true;
  }

  openWatchStream(sink: WatchSink): WatchStreamInterface {
    const metered = this.#credentials.meter?.openWatchers();
    const { getCaller: getLogin } = this.withLogin();
    const access = new WatchAccess(this.#member.core.state, getLogin);
    const stream = this.#member.watches.openStream(
      {
        send(response, encoded) {
          metered?.sending(response);
          return sink.send(response, encoded);
        },
        onRevoked: () => sink.onRevoked?.(),
      },
      { getRequester: this.getCaller, access },
    );
    return new CheckedWatchStream(stream, metered, (request) => {
      this.#member.auth.checkRange(request, this.getCaller);
      // The login must be recorded while its token is valid.
      getLogin();
    });
  }
}

/** The start key for a watcher that specifies none. */
const SMALLEST_KEY = Buffer.of(0);

/** Checks permissions when a watcher is created: `check` throws if the client may not watch the range. */
class CheckedWatchStream implements WatchStreamInterface {
  readonly #stream: WatchStreamInterface;
  readonly #check: (request: WatchCreateRequest) => void;
  readonly #metered: WatcherMeter | undefined;

  constructor(
    stream: WatchStreamInterface,
    metered: WatcherMeter | undefined,
    check: (request: WatchCreateRequest) => void,
  ) {
    this.#metered = metered;
    this.#stream = stream;
    this.#check = check;
  }

  create(
    request: WatchCreateRequest,
    onCreated: (watchId: WatchId) => void,
    isSuspended = false,
  ): WatchId {
    this.#check(request.key.length === 0 ? { ...request, key: SMALLEST_KEY } : request);
    const onMetered = (watchId: WatchId): void => {
      this.#metered?.add(watchId, request);
      onCreated(watchId);
    };
    return this.#stream.create(request, onMetered, isSuspended);
  }

  release(watchId: WatchId): void {
    this.#stream.release(watchId);
  }

  cancel(watchId: WatchId): boolean {
    this.#metered?.remove(watchId);
    return this.#stream.cancel(watchId);
  }

  get watcherBytes(): number {
    return this.#stream.watcherBytes;
  }

  evict(bytes: number, reason: string): void {
    this.#stream.evict(bytes, reason);
  }

  requestProgress(): void {
    this.#stream.requestProgress();
  }

  resume(): void {
    this.#stream.resume();
  }

  end(): Promise<void> {
    return this.#stream.end();
  }

  close(): void {
    this.#metered?.close();
    this.#stream.close();
  }
}
