/** The groups of the client's API index. A name that the client no longer exports is ignored. */

export interface ApiGroup {
  readonly title: string;
  /** Names the exports that a reader starts with, separated by spaces. Each is listed with its summary. */
  readonly main: string;
  /** The options, results and helpers that go with those. */
  readonly related: string;
}

export const API_GROUPS: readonly ApiGroup[] = [
  {
    title: "Connect",
    main: "createClient Client ClientOptions TlsOptions",
    related: `Balancing CallOptions Credentials Endpoint EndpointCheck Environment lookUpService parseEndpoint passwordToken
      Proxy proxyFor ServiceAddress SrvResolver TlsCertificates TransportOptions verifyHost`,
  },
  {
    title: "Read and write keys",
    main: "KvClient Namespace",
    related: `allKeys Bytes DeleteRangeInput DeleteRangeResponse fromKey KeyRange keyRange KeyTarget KeyValue prefixEnd
      prefixRange PutInput PutResponse RangeInput RangeResponse ResponseHeader SortOrder SortTarget toBytes toText
      WithStringBytes WriteOptions`,
  },
  {
    title: "Change several keys at once",
    main: "TxnBuilder compare StmTransaction",
    related: `CompareFields CompareOperator deleteOp getOp Isolation keyExists keyMissing putOp StmConflictError StmOptions
      StmResult StmSnapshot txnOp TxnResponse`,
  },
  {
    title: "Follow changes and read history",
    main: "Watcher PrefixCache HistoryClient",
    related: `CacheChange CacheEvent CacheOptions ChangesInput DisposableGenerator EventType RangeAtInput WatchCompactedError
      WatchEvent WatchInput WatchOptions`,
  },
  {
    title: "Hold a lease",
    main: "Session LeaseClient",
    related: "isSessionLost KeepAliveOptions randomLeaseId ScopedSessionOptions SessionOptions",
  },
  {
    title: "Take a lock or elect a leader",
    main: "Mutex RwLock Semaphore Election LeaderLatch Fence",
    related: `LatchOptions LeadershipOptions LeaderWork LockOptions LockWork QueueLock WaitOptions`,
  },
  {
    title: "Coordinate workers",
    main: "Group Queue Barrier DoubleBarrier",
    related: `AddOptions GroupChange GroupMember HoldOptions JoinOptions Membership MembershipOptions QueueWork
      TakeInterruptedError`,
  },
  {
    title: "Handle failures",
    main: "EtcdError isOutcomeUnknown isTransient retryTransient RestoreDetector",
    related: `CallDetails CallError classifyError EndpointFailure EndpointFault ErrorClass EtcdErrors EtcdStatus GrpcCode
      grpcCodeName HistoryPosition NoLeaderError RetryLimits RetryPolicy UnreachableError UnreachableReason WriteTarget`,
  },
  {
    title: "Log and trace calls",
    main: "ClientLog CallMessage",
    related: "AttemptMessage CertificatesMessage ConnectionMessage",
  },
  {
    title: "Administer a cluster",
    main: "ClusterClient AuthClient MaintenanceClient BackupClient KeyspaceClient TrafficClient",
    related: "Access Identity LimitInput SnapshotOptions StatusOptions",
  },
  {
    title: "Read a member's status",
    main: "MemberDetails",
    related: `BackupSetting CatchUp CertificateValidity ClientPressure ConnectionCount DivergenceDetails
      EarlyCompactionDetails EtcdUsage ExpiringClient FullConnection KeyHolder ListenerDetails MemberFault MemberHealth
      MemoryDetails MemoryUsage MigrationDetails MoveDetails OldMember PeerLink PkiDetails RecordedBackupSettings
      RejectedMember RescueDetails RescueSummary RestoreDetails RivalMember RotationPhase RotationStatus SecurityDetails
      SecuritySetting ServedCertificate SharedNamesDetails TlsMode TlsModeDetails TrustedCa UnlistedPeer`,
  },
  {
    title: "Call any RPC",
    main: "ApiMethod MessageType",
    related: "BinaryReader BinaryWriter FieldInfo FieldKind MethodDefinition MethodOptions",
  },
];
