/** A scripted member that behaves like etcd: it knows none of Kvorum's metadata. */
import type { Metadata } from "@grpc/grpc-js";
import { EtcdErrors, type EtcdStatus } from "@kvorum/proto";
import * as rpc from "@kvorum/proto";
import { ScriptedServer, toStatus } from "./scripted-server.ts";

const never = new Promise<never>(() => undefined);

export class FakeMember {
  readonly server: ScriptedServer = new ScriptedServer();
  /** The names of the RPCs received. */
  readonly calls: string[] = [];
  readonly watchStarts: number[] = [];
  readonly watchStreams: Set<object> = new Set();
  state: "healthy" | "leaderless" | "frozen" | "stalled" | "lagging" | "learner" = "healthy";
  clusterId = 7n;
  puts = 0;
  hasSeenToken = false;
  /** The status with which it responds after applying a write. */
  lostResponse: EtcdStatus | undefined;
  /** The status with which it rejects every unary call. */
  rejection: EtcdStatus | undefined;

  constructor(id: number, leases: Set<bigint>) {
    const header = () =>
      rpc.ResponseHeader.create({ clusterId: this.clusterId, memberId: BigInt(id), revision: 5 });
    const serve = <Request, Response>(
      method: rpc.MethodDefinition<Request, Response>,
      {
        isLocal,
        apply,
      }: { isLocal?: (request: Request) => boolean; apply?: (request: Request) => void },
    ) =>
      this.server.unary(method, async (request, metadata) => {
        await this.#admit(method.name, metadata, isLocal?.(request) === true);
        apply?.(request);
        if (apply && this.lostResponse) throw toStatus(this.lostResponse);
        return method.responseType.create({ header: header() } as unknown as Response);
      });
    this.server.unary(rpc.Health.check, () => {
      throw toStatus({ code: rpc.GrpcCode.NotFound, message: "unknown service" });
    });
    serve(rpc.Cluster.memberList, { isLocal: ({ linearizable }) => !linearizable });
    serve(rpc.KV.range, { isLocal: ({ serializable }) => serializable });
    serve(rpc.KV.put, { apply: () => this.puts++ });
    serve(rpc.Cluster.memberAdd, {});
    serve(rpc.Lease.leaseTimeToLive, {});
    serve(rpc.Lease.leaseGrant, {
      apply: ({ ID }) => {
        if (leases.has(ID)) throw toStatus(EtcdErrors.leaseExists);
        leases.add(ID);
      },
    });
    serve(rpc.Lease.leaseRevoke, {
      apply: ({ ID }) => {
        if (!leases.delete(ID)) throw toStatus(EtcdErrors.leaseNotFound);
      },
    });
    this.server.bidi(rpc.Lease.leaseKeepAlive, (stream) =>
      stream.on("data", ({ ID }: rpc.LeaseKeepAliveRequest) => {
        if (stream.metadata.get("token")[0] === "expired") {
          stream.emit("error", toStatus(EtcdErrors.invalidAuthToken));
        } else if (ID === 13n) stream.pause().emit("error", toStatus(EtcdErrors.permissionDenied));
        else stream.write({ header: header(), ID, TTL: 60 });
      }),
    );
    this.server.bidi(rpc.Watch.watch, (stream) =>
      stream.once("data", ({ createRequest }: rpc.WatchRequest) => {
        this.watchStarts.push(createRequest!.startRevision);
        this.watchStreams.add(stream.on("cancelled", () => this.watchStreams.delete(stream)));
        stream.write(rpc.WatchResponse.create({ header: header(), created: true }));
      }),
    );
  }

  async #admit(name: string, metadata: Metadata, isLocal: boolean): Promise<void> {
    this.calls.push(name);
    this.hasSeenToken ||= metadata.get("token").length > 0;
    if (this.rejection) throw toStatus(this.rejection);
    if (this.state === "frozen" || (this.state === "stalled" && name === "Range")) await never;
    if (this.state === "learner") throw toStatus(EtcdErrors.notSupportedForLearner);
    if (this.state === "lagging" && !isLocal) throw toStatus(EtcdErrors.timeout);
    if (this.state !== "leaderless") return;
    if (metadata.get("hasleader").length > 0) throw toStatus(EtcdErrors.noLeader);
    if (!isLocal) await never;
  }
}
