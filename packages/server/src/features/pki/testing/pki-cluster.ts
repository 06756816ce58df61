/** The certificate services of several members in one process, on in-memory disks and a manual clock. */
import { RotateCaRequest, type RotateCaResponse } from "@kvorum/proto";
import { savedFileName } from "../../../config/joined-settings.ts";
import type { TlsSettings } from "../../../config/tls-settings.ts";
import type { Env } from "../../../base/env/env.ts";
import { MemoryFileSystem } from "../../../base/env/testing/memory-file-system.ts";
import { nodeClock, nodeRandom } from "../../../base/env/node-env.ts";
import { ManualClock } from "../../../base/env/testing/manual-clock.ts";
import { silentLog } from "../../../base/env/testing/silent-log.ts";
import { KVORUM_VERSION } from "../../../base/lib/version.ts";
import { createCertificateRequest } from "../../../transport/tls/certificate-request.ts";
import { type ClusterPkiOptions, createClusterPki } from "../bootstrap.ts";
import { CertificateService } from "../certificate-service.ts";
import { type Keystore, readKeystore } from "../keystore.ts";
import { LocalMember } from "../local-member.ts";
import { ManagedFiles, type Side, sideFileName, sideFlag } from "../managed-files.ts";
import { OPERATIONS, type PeerOperations, type PkiMember } from "../peer-protocol.ts";
import { SharedNames } from "../shared-names.ts";
import type { TrustStore } from "../trust-recorder.ts";

export const DAY_MS: number = 24 * 3600 * 1000;
export const TTL_MS: number = 9 * DAY_MS;

export interface TestMember {
  readonly id: bigint;
  readonly env: Env;
  readonly files: ManagedFiles;
  readonly local: LocalMember;
  readonly service: CertificateService;
  readonly names: SharedNames;
  /** The hosts in its URLs. */
  readonly hosts: string[];
  formerHosts: readonly string[];
  isDown: boolean;
}

export class PkiTestCluster {
  readonly clock: ManualClock = new ManualClock();
  readonly members: Map<bigint, TestMember> = new Map();
  /** Called before and after each request between members. Throwing loses the request or its response. */
  onRequest: () => void = () => undefined;
  readonly plannedUrls: Map<bigint, readonly string[]> = new Map();
  hasQuorum = true;
  readonly settings: Map<string, string> = new Map();
  readonly #store: TrustStore = {
    clusterId: "1",
    settings: () => this.settings,
    isWritable: () => this.hasQuorum,
    change: ({ set }) => {
      for (const { flag, value } of set) this.settings.set(flag, value);
      return Promise.resolve();
    },
  };
  #list: PkiMember[] = [];
  readonly #removed = new Set<bigint>();

  /** Member 1 is the signer, and admits the others. */
  static async create(
    size: number,
    signerCertTtlMs: number = TTL_MS,
    ca?: ClusterPkiOptions["ca"],
  ): Promise<PkiTestCluster> {
    const cluster = new PkiTestCluster();
    // A given CA is valid around the real time.
    cluster.clock.advance((ca ? Date.now() : Date.UTC(2030, 0, 1)) - cluster.clock.wallMs());
    const options = {
      name: "m1",
      memberId: 1n,
      hosts: ["host1"],
      memberCertTtlMs: signerCertTtlMs,
      adminUser: "root",
      ca,
    };
    const { files } = await createClusterPki(options, { clock: cluster.clock, random: nodeRandom });
    await cluster.#start(1n, Object.fromEntries(files));
    for (let id = 2n; id <= size; id++) await cluster.join(id, 1n);
    await cluster.check();
    return cluster;
  }

  member(id: bigint): TestMember {
    return this.members.get(id)!;
  }

  keystore(id: bigint): Keystore {
    return this.member(id).local.keystore;
  }

  /** Reads the member's files as a start with `--ca-key-file` would. */
  readWithKeyFile(id: bigint, path: string): Promise<Keystore> {
    const { files, env } = this.member(id);
    const paths = { client: tlsSettings("client", files), peer: tlsSettings("peer", files) };
    return readKeystore({ paths, caKeyFiles: [path], files }, env);
  }

  async join(id: bigint, through: bigint): Promise<void> {
    const { privateKey, csr } = await createCertificateRequest("joiner");
    const request = {
      name: `m${id}`,
      hosts: [`host${id}`],
      publicKey: new Uint8Array(),
      csr,
      release: KVORUM_VERSION,
    };
    const sign = await this.member(through).service.admission.prepareJoiner(request);
    this.#list.push({ id, name: "", peerURLs: [] });
    const keys = {
      [sideFlag("client", "key-file")]: privateKey,
      [sideFlag("peer", "key-file")]: privateKey,
    };
    await this.#start(id, { ...(await sign!(id)), ...keys });
  }

  remove(id: bigint): void {
    this.#removed.add(id);
    this.members.delete(id);
    this.#list = this.#list.filter((member) => member.id !== id);
  }

  isRemoved(id: bigint): boolean {
    return this.#removed.has(id);
  }

  /** Runs the periodic check of every running member. */
  async check(): Promise<void> {
    for (const { isDown, local, service } of this.members.values()) {
      if (isDown) continue;
      await local.refresh();
      await service.check();
    }
  }

  rotate(id: bigint, request: Partial<RotateCaRequest> = {}): Promise<RotateCaResponse> {
    return this.member(id).service.rotateCa(RotateCaRequest.create(request));
  }

  async #start(id: bigint, pems: Record<string, string>): Promise<void> {
    const fs = new MemoryFileSystem({ clock: nodeClock });
    const env: Env = { clock: this.clock, random: nodeRandom, fs, log: silentLog };
    const files = new ManagedFiles(fs, "/data");
    await files.update(
      Object.fromEntries(Object.entries(pems).map(([flag, pem]) => [savedFileName(flag), pem])),
    );
    const tls = { client: tlsSettings("client", files), peer: tlsSettings("peer", files) };
    const source = { paths: tls, caKeyFiles: [], files };
    const hosts = [`host${id}`];
    const local = new LocalMember(
      {
        source,
        hosts,
        whileReloading: (write) => write(),
        onChange: () => undefined,
        env,
      },
      await readKeystore(source, env),
    );
    local.identity = { id: id.toString(16), name: `m${id}` };
    const cluster = {
      localId: id,
      members: () => this.#list,
      readBarrier: () => Promise.resolve(),
      isRemoved: (other: bigint) => this.isRemoved(other),
      connectedSince: (other: bigint) =>
        this.members.get(other)?.isDown === false ? Number(other) : undefined,
      plannedUrls: (other: bigint) => this.plannedUrls.get(other) ?? [],
      formerHosts: () => this.member(id).formerHosts,
      connect: (member: PkiMember) => this.#connect(member.id),
    };
    const names = new SharedNames(this.#store, cluster);
    const service = new CertificateService({
      names,
      local,
      cluster,
      tls,
      ttlMs: TTL_MS,
      sharesCaKey: false,
      env,
    });
    this.members.set(id, {
      id,
      env,
      files,
      local,
      service,
      names,
      hosts,
      formerHosts: [],
      isDown: false,
    });
    this.#list = [
      ...this.#list.filter((member) => member.id !== id),
      { id, name: `m${id}`, peerURLs: [`https://host${id}:2380`] },
    ];
  }

  #connect(id: bigint): PeerOperations {
    const call = async (name: keyof PeerOperations, request: unknown): Promise<unknown> => {
      const member = this.members.get(id);
      if (member === undefined || member.isDown) throw new Error("connection refused");
      this.onRequest();
      const response = await member.service.operations[name](
        JSON.parse(JSON.stringify(request)) as never,
      );
      this.onRequest();
      return JSON.parse(JSON.stringify(response));
    };
    const entries = OPERATIONS.map((name) => [name, (request: unknown) => call(name, request)]);
    return Object.fromEntries(entries) as PeerOperations;
  }
}

function tlsSettings(side: Side, files: ManagedFiles): TlsSettings {
  return {
    side,
    certFile: files.path(sideFileName(side, "cert-file")),
    keyFile: files.path(sideFileName(side, "key-file")),
    trustedCaFile: files.path(sideFileName(side, "trusted-ca-file")),
    dialCertFile: "",
    dialKeyFile: "",
    crlFile: "",
    clientCertAuth: true,
    allowedNames: [],
    allowedHostnames: [],
    checksAddress: false,
    isSelfSigned: false,
    selfSignedYears: 1,
    ciphers: "",
    minVersion: "TLSv1.2",
    maxVersion: "TLSv1.3",
  };
}
