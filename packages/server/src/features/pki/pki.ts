/** Connects a member's certificates to its TLS listeners, and runs the certificate service once the member exists. */
import type { X509Certificate } from "node:crypto";
import {
  type ChangeNamesRequest,
  ChangeNamesResponse,
  EtcdError,
  GrpcCode,
  type PkiDetails,
  type SaveCaResponse,
  TrustResponse,
} from "@kvorum/proto";
import { isAgeFile } from "../../base/age/age-armor.ts";
import { isSocketUrl, parseUrlList } from "../../base/lib/member-url.ts";
import type { Config } from "../../config/config.ts";
import type { Env, Timer } from "../../base/env/env.ts";
import { readFile } from "../../base/env/file-io.ts";
import { FilePoller } from "../../base/env/file-poller.ts";
import { sharedPermissions } from "../../base/env/private-directory.ts";
import { assert } from "../../base/lib/assert.ts";
import { getPurpose } from "../../base/lib/certificate-purpose.ts";
import { toError } from "../../base/lib/error-code.ts";
import type { MetricFamily } from "../../base/metrics/metric-family.ts";
import {
  INIT_INVITATION,
  JOINED_FILE,
  type JoinedSettings,
  URL_FLAGS,
} from "../../config/joined-settings.ts";
import { CertificateError } from "../../transport/tls/certificate-error.ts";
import { toCertificateHost } from "../../transport/tls/certificate-names.ts";
import type { CertificatePolicy, TlsConfig } from "../../transport/tls/tls-config.ts";
import { CertificateService, checkInterval } from "./certificate-service.ts";
import { formatCertificates, parseCertificates, uniqueCertificates } from "./certificates.ts";
import { ClientTracker } from "./client-tracker.ts";
import { describePki, isRenewedOnSchedule, pkiMetrics } from "./details.ts";
import { type Keystore, readableKeyMessage, readKeystore } from "./keystore.ts";
import { LocalMember } from "./local-member.ts";
import { CA_KEY_FILE, ManagedFiles, type Side } from "./managed-files.ts";
import { listHosts, LOCAL_HOSTS } from "./member-hosts.ts";
import { OPERATIONS, type PkiCluster } from "./peer-protocol.ts";
import { SharedNames } from "./shared-names.ts";
import { isSameRotation } from "./state.ts";
import { TrustRecorder, type TrustStore } from "./trust-recorder.ts";

/** Bounds how long a member with an expired certificate waits for a running signer. */
const CHECK_INTERVAL_MS_MAX = 5_000;

interface InitMember {
  readonly flags: Pick<Config["flags"], (typeof URL_FLAGS)[number]>;
  readonly files: ManagedFiles;
  readonly keystore: Keystore;
  readonly formerHosts: readonly string[];
}

/**
 * Recovers the `--san` values of a `kvorum init` before 0.7.0, which saved them only in the first member's certificate:
 * the hosts that none of the member's URLs explains. Returns undefined unless `init` created this member.
 */
async function findInitNames({
  flags,
  files,
  keystore,
  formerHosts,
}: InitMember): Promise<string[] | undefined> {
  const [leaf] = keystore.sides.client.chain;
  if (leaf === undefined || !keystore.renews("client")) return undefined;
  const saved = JSON.parse((await files.read(JOINED_FILE)) || "{}") as Partial<JoinedSettings>;
  if (saved.invitation !== INIT_INVITATION) return undefined;
  const urls = URL_FLAGS.flatMap((flag) => {
    const text = saved.flags?.[flag];
    return [...flags[flag], ...(text ? parseUrlList(text) : [])];
  });
  const own = [...urls.map(({ hostname }) => toCertificateHost(hostname)), ...formerHosts];
  return listHosts(leaf).filter((host) => !own.includes(host) && !LOCAL_HOSTS.includes(host));
}

export class Pki {
  readonly #config: Config;
  readonly #env: Env;
  readonly #local: LocalMember;
  readonly #clients: ClientTracker;
  readonly #peers: ClientTracker;
  readonly #hosts: readonly string[];
  #names: SharedNames | undefined;
  #listeners: readonly TlsConfig[] = [];
  #cluster: PkiCluster | undefined;
  #service: CertificateService | undefined;
  #recorder: TrustRecorder | undefined;
  #restoredMs: number | undefined;
  #rotation: Keystore["rotation"];
  #timer: Timer | undefined;
  #poller: FilePoller | undefined;
  readonly #lastErrors = new Map<string, string | undefined>();
  #isClosed = false;

  private constructor(config: Config, env: Env, files: ManagedFiles, keystore: Keystore) {
    this.#config = config;
    this.#env = env;
    this.#clients = new ClientTracker(env.clock);
    this.#peers = new ClientTracker(env.clock);
    const urls = [
      ...config.flags["advertise-client-urls"],
      ...config.flags["initial-advertise-peer-urls"],
    ];
    const hosts = urls.filter((url) => !isSocketUrl(url)).map(({ hostname }) => hostname);
    const options = {
      source: toSource(config, files),
      hosts: [...new Set(hosts)].filter((host) => host !== ""),
      whileReloading: (write: () => Promise<void>) => this.#whileReloading(write),
      onChange: (latest: Keystore) => this.#onChange(latest),
      env,
    };
    this.#hosts = options.hosts;
    this.#local = new LocalMember(options, keystore);
    this.#onChange(keystore);
  }

  /** Call before the TLS files are loaded. Rejects with `CertificateError` if one is unreadable. */
  static async open(config: Config, env: Env): Promise<Pki> {
    const files = new ManagedFiles(env.fs, config.dataDir);
    if (!config.flags["dry-run"]) await files.recover();
    return new Pki(config, env, files, await readKeystore(toSource(config, files), env));
  }

  /** Rejects with `CertificateError` if a configured CA key is unusable. Later failures only disable signing. */
  async checkKeys(): Promise<void> {
    const { keyError, obsoleteKeyError } = this.#local.keystore;
    const { fs, log } = this.#env;
    const files = new ManagedFiles(fs, this.#config.dataDir);
    if (obsoleteKeyError !== undefined) {
      log.warn("ignoring a CA key file from before the last CA rotation", {
        error: obsoleteKeyError,
      });
      return;
    }
    const paths = keyFiles(this.#config).filter((path) => !files.isAt(CA_KEY_FILE, path));
    if (keyError !== undefined && paths.length > 0) throw new CertificateError(keyError);
    if (keyError !== undefined) log.warn("cannot use the CA key", { error: keyError });
    if (this.#local.keystore.ownKeys.length > 0) paths.push(files.path(CA_KEY_FILE));
    // Only a warning, because Kubernetes' `fsGroup` grants group access to every secret and volume.
    for (const path of paths) {
      if (sharedPermissions(await fs.stat(path)) === 0 || isAgeFile(await readFile(fs, path)))
        continue;
      log.warn("check file permission", { error: readableKeyMessage(path) });
    }
  }

  policy(side: Side): CertificatePolicy {
    return {
      isRemoved: (id) => this.#isRemoved(id),
      restoredMs: () => this.#restoredMs,
      isRenewed: () => this.#local.keystore.renews(side),
      isRenewedOnSchedule: () =>
        isRenewedOnSchedule(this.#local.keystore, side, this.#env.clock.wallMs()),
      onClient: ({ socket, certificate, host = "" }) => {
        const tracker = side === "client" ? this.#clients : this.#peers;
        // A removed member keeps a new connection to the peer port, whose only response tells it to stop.
        const purpose = getPurpose(certificate);
        if (purpose?.kind === "member" && this.#isRemoved(purpose.memberId)) return;
        if (certificate !== undefined) tracker.add(socket, certificate, host);
      },
    };
  }

  start(cluster: PkiCluster, listeners: readonly TlsConfig[], store: TrustStore): void {
    const { clientTls, peerTls, flags, name } = this.#config;
    this.#cluster = cluster;
    this.#listeners = listeners;
    this.#local.identity = { id: cluster.localId.toString(16), name };
    this.#names = new SharedNames(store, cluster);
    this.#service = new CertificateService({
      names: this.#names,
      local: this.#local,
      cluster,
      tls: { client: clientTls, peer: peerTls },
      ttlMs: flags["member-cert-ttl"],
      sharesCaKey: flags["share-ca-key"],
      env: this.#env,
    });
    this.#recorder = new TrustRecorder({
      store,
      cluster,
      keystore: () => this.#local.keystore,
      crlFiles: { client: clientTls.crlFile, peer: peerTls.crlFile },
      env: this.#env,
    });
    const paths = [clientTls, peerTls].flatMap((tls) => [
      tls.certFile,
      tls.trustedCaFile,
      tls.crlFile,
    ]);
    const watched = new Set([...paths.filter((path) => path !== ""), ...keyFiles(this.#config)]);
    // `kvorumctl cert restore-ca` writes this file while the member runs.
    if (this.#local.keystore.renews("peer")) {
      watched.add(new ManagedFiles(this.#env.fs, this.#config.dataDir).path(CA_KEY_FILE));
    }
    this.#poller = new FilePoller(this.#env, [...watched], async () => {
      await this.#logFailure("read", this.#local.refresh());
      return this.#local.writeError !== undefined;
    });
    this.#check();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#poller?.stop();
    await this.#local.close();
  }

  get service(): CertificateService {
    assert(this.#service !== undefined, "the member has started");
    return this.#service;
  }

  /** Serves a request of `peer-protocol.ts`. Before the member has started, the sender must retry. */
  async handlePeerRequest(name: string, request: unknown): Promise<unknown> {
    const operation = OPERATIONS.find((known) => known === name);
    if (operation === undefined) throw new EtcdError(GrpcCode.Unimplemented, "unknown request");
    if (this.#service === undefined) {
      throw new EtcdError(GrpcCode.Unavailable, "the member is starting");
    }
    return this.#service.operations[operation](request as never);
  }

  /**
   * Returns the CAs that an invitation may pin. The first verifies this member now; the others let an invitation
   * from before a rotation succeed.
   */
  async pinnedCas(): Promise<X509Certificate[]> {
    const keystore = await this.#local.refresh();
    const first =
      keystore.issuer("client") ??
      keystore.signingCa("client")?.certificate ??
      keystore.issuer("peer");
    const { rotation } = keystore;
    const others = parseCertificates(rotation === undefined ? "" : rotation.ca + rotation.retiring);
    return first === undefined ? [] : uniqueCertificates([first, ...others]);
  }

  async trust(): Promise<TrustResponse> {
    const { clientTrust } = await this.#local.refresh();
    const staleClients = this.#clients.staleClients();
    return TrustResponse.create({
      trustedCas: formatCertificates(clientTrust),
      staleClients,
      renewedClients: this.#clients.renewedClients(),
    });
  }

  async saveCa(recipients: readonly string[]): Promise<SaveCaResponse> {
    assert(this.#recorder !== undefined, "the member has started");
    const { createCaBackup } = await import("./ca-backup.ts");
    const timeMs = Math.floor(this.#env.clock.wallMs());
    const cluster = { ...(await this.#recorder.describeCluster()), timeMs };
    const saved = await createCaBackup(await this.#local.refresh(), cluster, recipients);
    this.#env.log.info("sent an encrypted CA backup to a client", { ca: saved.ca, recipients });
    return saved;
  }

  async changeNames(request: ChangeNamesRequest): Promise<ChangeNamesResponse> {
    assert(this.#names !== undefined, "the member has started");
    const changed = await this.#names.change(request, await this.#local.refresh());
    const names = [...this.#names.lists.shared];
    if (changed) this.#env.log.info("changed the shared names", { names });
    const renewal = this.#logFailure("check", this.service.check());
    // A peer that does not respond would hold up the response.
    if (this.#cluster?.members().length === 1) await renewal;
    return ChangeNamesResponse.create({ names, changed });
  }

  async #adoptInitNames(): Promise<void> {
    const names = await this.#names?.adopt(() =>
      findInitNames({
        flags: this.#config.flags,
        files: new ManagedFiles(this.#env.fs, this.#config.dataDir),
        keystore: this.#local.keystore,
        formerHosts: this.#cluster?.formerHosts() ?? [],
      }),
    );
    if (names?.length) this.#env.log.info("shared the names from init --san", { names });
  }

  /** Starts to update the member's trust record. The periodic check retries after a failure. */
  recordTrust(): void {
    if (this.#recorder === undefined || this.#isClosed) return;
    void this.#logFailure("record", this.#recorder.update());
  }

  /** True if the cluster has issued this member's peer certificate. */
  get isIssuedByCluster(): boolean {
    return getPurpose(this.#local.keystore.sides.peer.chain[0]) !== undefined;
  }

  get details(): PkiDetails {
    const [reloadError] = this.#listeners.flatMap((listener) => listener.reloadError ?? []);
    const details = describePki(this.#local, (id) => this.#isRemoved(id));
    const [leaf] = this.#local.keystore.sides.client.chain;
    const sharedNames = this.#names?.describe({ leaf, hosts: this.#hosts });
    const expiringClients = this.#clients.expiringClients();
    return {
      ...details,
      ...(expiringClients.length > 0 && { expiringClients }),
      ...(sharedNames && { sharedNames }),
      ...(reloadError !== undefined && { reloadError }),
    };
  }

  metrics(): MetricFamily[] {
    return pkiMetrics(
      this.#local.keystore,
      this.#env.clock.wallMs(),
      this.#clients.expiringClients(),
    );
  }

  #isRemoved(id: bigint): boolean {
    return this.#cluster?.isRemoved(id) ?? false;
  }

  #check(): void {
    if (this.#isClosed) return;
    for (const tracker of [this.#clients, this.#peers]) {
      tracker.closeRemoved((id) => this.#isRemoved(id));
    }
    this.recordTrust();
    void this.#logFailure("adopt", this.#adoptInitNames());
    void this.#logFailure("check", this.service.check()).then(() => {
      if (this.#isClosed) return;
      const delayMs = checkInterval(this.#config.flags["member-cert-ttl"], CHECK_INTERVAL_MS_MAX);
      this.#timer = this.#env.clock.setTimer(delayMs, () => this.#check());
    });
  }

  /** Logs a lasting error once. */
  async #logFailure(
    step: "adopt" | "check" | "read" | "record",
    work: Promise<unknown>,
  ): Promise<void> {
    const error = await work.then(() => undefined, toError);
    if (error !== undefined && error.message !== this.#lastErrors.get(step) && !this.#isClosed) {
      this.#env.log.warn("failed to check the member certificates", { error });
    }
    this.#lastErrors.set(step, error?.message);
  }

  #whileReloading(write: () => Promise<void>): Promise<void> {
    let guarded = write;
    for (const listener of this.#listeners) {
      const inner = guarded;
      guarded = () => listener.replaceFiles(inner);
    }
    return guarded();
  }

  #onChange(keystore: Keystore): void {
    this.#restoredMs = keystore.restoredMs;
    this.#followRotation(keystore);
    this.recordTrust();
  }

  #followRotation({ rotation }: Keystore): void {
    if (isSameRotation(rotation, this.#rotation)) return;
    const isNewCa = rotation?.ca !== this.#rotation?.ca;
    this.#rotation = rotation;
    if (rotation === undefined || rotation.phase === "complete") {
      this.#clients.setRotating(undefined);
    } else if (isNewCa) {
      const retiring = parseCertificates(rotation.retiring);
      this.#clients.setRotating({ retiring, current: rotation.certificate });
    }
  }
}

function keyFiles({ flags }: Config): string[] {
  return [flags["ca-key-file"], flags["peer-ca-key-file"]].filter((path) => path !== "");
}

function toSource(config: Config, files: ManagedFiles) {
  return {
    paths: { client: config.clientTls, peer: config.peerTls },
    caKeyFiles: keyFiles(config),
    decodeKeys: async (path: string, file: Buffer) =>
      (await import("./ca-key-file.ts")).decodeCaKeys(path, file, config.flags["ca-identity-file"]),
    files,
  };
}
