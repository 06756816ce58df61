/** One of the two compared servers: its own cluster, a raw gRPC client, and placeholders for its IDs. */
import { createHash } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  AuthenticateResponse,
  LeaseGrantResponse,
  MemberAddResponse,
  MemberListResponse,
  SnapshotResponse,
} from "@kvorum/proto";
import { Cluster } from "../harness/cluster.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { findMethod, methodPath } from "./methods.ts";
import { Placeholders, normalize, sortField } from "./normalize.ts";
import { type CallStep, fieldsOf, type Request, type StreamStep } from "./sequence.ts";
import { type CallStatus, type Envelope, RawChannel, type RawCall } from "./raw-grpc.ts";
import type { Bindings, Fields } from "./value.ts";
import { decodeTree, encodeTree, type Tree } from "./wire-tree.ts";

const CALL_TIMEOUT_MS = 15_000;
const WATCH = methodPath("Watch");
const CLUSTER = /^\/etcdserverpb\.Cluster\//;
const HASH = methodPath("Hash");
const LEASES = methodPath("LeaseLeases");
const TIME_TO_LIVE = methodPath("LeaseTimeToLive");
const SNAPSHOT = methodPath("Snapshot");
/** A key that no sequence writes. It is watched only to detect that the server has sent all history. */
const SENTINEL_KEY = "\xff\xff\xff sentinel";

/** The reference bindings that are the same on both servers. */
export type SharedBindings = Pick<Bindings, "revision" | "compacted">;

/** A call's final status and decoded messages. */
export interface CallResult {
  readonly code: number | string;
  readonly text: string;
  readonly envelope: Envelope;
  readonly messages: readonly Tree[];
}

interface OpenStream {
  readonly call: RawCall;
  readonly path: string;
}

type Message = { readonly [name: string]: Tree };

function decode(path: string, bytes: Buffer): Tree {
  const method = findMethod(path);
  if (method === undefined) return bytes.toString("latin1");
  try {
    return decodeTree(method.responseType, bytes);
  } catch (error) {
    return `unreadable (${String(error)}): ${bytes.toString("hex")}`;
  }
}

/** Waits for a call's final status, and cancels the call on timeout. */
async function waitForStatus(call: RawCall): Promise<CallStatus> {
  const timer = setTimeout(() => call.cancel(), CALL_TIMEOUT_MS);
  const status = await call.finished;
  clearTimeout(timer);
  return status;
}

/** Summarizes a snapshot by its completeness and chunking, because its bytes differ between servers. */
function snapshotSummary(bodies: readonly Buffer[]): Tree[] {
  const trees = bodies.map((body) => decode(SNAPSHOT, body) as Message);
  const blobs = bodies.map((body) => SnapshotResponse.decode(body));
  const digest = Buffer.from(blobs.pop()?.blob ?? []);
  const hash = createHash("sha256");
  for (const { blob } of blobs) hash.update(blob);
  const [head] = trees;
  return [
    {
      many: trees.length > 1,
      header: head?.["header"] ?? false,
      version: head?.["version"] ?? "",
      endsWithDigest: hash.digest().equals(digest),
    },
  ];
}

export class Side {
  readonly kind: ServerKind;
  readonly #cluster: Cluster;
  readonly #channel: RawChannel;
  readonly #placeholders = new Placeholders();
  readonly #streams = new Map<string, OpenStream>();
  readonly #logs = new Map<string, Tree[]>();
  readonly #leases: bigint[] = [];
  readonly #addedMembers: bigint[] = [];
  readonly #tokens: string[] = [];
  /** Metadata of the first stream opened. `waitUntilCaughtUp` reuses it, because that user is allowed to watch. */
  #watcherMetadata: Readonly<Record<string, string>> | undefined;
  #memberId = 0n;
  #hasRestarted = false;
  /** Number of stream messages received. */
  received = 0;
  /** When the last message was received. */
  lastReceivedMs = 0;

  private constructor(kind: ServerKind, cluster: Cluster) {
    this.kind = kind;
    this.#cluster = cluster;
    this.#channel = new RawChannel(cluster.member(0).endpoint);
  }

  static async start(
    kind: ServerKind,
    flags: Readonly<Record<string, string>>,
    command?: readonly string[],
  ): Promise<Side> {
    const cluster = await Cluster.start({
      size: 1,
      kind,
      ...(command === undefined ? {} : { command }),
      flags: { "unsafe-no-fsync": "true", ...flags },
    });
    const side = new Side(kind, cluster);
    await side.#registerPlaceholders();
    return side;
  }

  async #registerPlaceholders(): Promise<void> {
    const step: CallStep = { do: "call", path: methodPath("MemberList"), request: {} };
    const { bodies } = await this.#exchange(step, { revision: 1, compacted: 0 });
    const { header } = MemberListResponse.decode(bodies[0] ?? Buffer.alloc(0));
    this.#memberId = header?.memberId ?? 0n;
    this.#placeholders.addNumber(this.#memberId, "<member>");
    this.#placeholders.addNumber(header?.clusterId ?? 0n, "<cluster>");
    const member = this.#cluster.member(0);
    this.#placeholders.text(member.peerUrl, "<peer url>");
    this.#placeholders.text(member.clientUrl, "<client url>");
  }

  #bindings(shared: SharedBindings): Bindings {
    const { revision, compacted } = shared;
    return {
      revision,
      compacted,
      memberId: this.#memberId,
      leases: this.#leases,
      added: this.#addedMembers,
    };
  }

  #encode(path: string, request: Request, shared: SharedBindings): Buffer {
    if ("$frames" in request) return Buffer.alloc(0);
    if ("$bytes" in request) return Buffer.from(request.$bytes as string, "hex");
    const type = findMethod(path)?.requestType;
    if (type === undefined) return Buffer.alloc(0);
    const text = JSON.stringify(request).replaceAll("<peer url>", this.#cluster.member(0).peerUrl);
    return encodeTree(type, JSON.parse(text) as Fields, this.#bindings(shared));
  }

  async #exchange(
    step: CallStep,
    shared: SharedBindings,
  ): Promise<CallStatus & { bodies: Buffer[]; envelope: Envelope }> {
    const bodies: Buffer[] = [];
    const request = this.#encode(step.path, step.request, shared);
    const metadata = this.#withTokens(step.metadata);
    const call = this.#channel.open(step.path, metadata, (body) => bodies.push(body));
    if ("$frames" in step.request) call.write(Buffer.from(step.request.$frames as string, "hex"));
    else call.send(request);
    call.halfClose();
    return { ...(await waitForStatus(call)), bodies, envelope: call.envelope };
  }

  /** Replaces `<token n>` in the metadata with the token from this server's n-th Authenticate response. */
  #withTokens(metadata: Readonly<Record<string, string>> = {}): Record<string, string> {
    const substitute = (value: string): string =>
      value.replace(/<token (\d+)>/, (_name, index: string) => this.#tokens[Number(index)] ?? "");
    return Object.fromEntries(
      Object.entries(metadata).map(([key, value]) => [key, substitute(value)]),
    );
  }

  /** Makes a call and resolves to its result, with this server's IDs replaced by placeholders. */
  async call(step: CallStep, shared: SharedBindings): Promise<CallResult> {
    const { bodies, code, text, envelope } = await this.#exchange(step, shared);
    this.#recordIds(step, bodies);
    const trees =
      step.path === SNAPSHOT
        ? snapshotSummary(bodies)
        : bodies.map((body) => decode(step.path, body));
    return {
      code,
      text: this.#placeholders.maskText(text),
      envelope,
      messages: trees.map((tree) =>
        this.#maskUnstable(step.path, normalize(tree, this.#placeholders)),
      ),
    };
  }

  #maskUnstable(path: string, tree: Tree): Tree {
    if (path === HASH) return { ...(tree as Message), hash: "<hash of all of the backend>" };
    if (path === TIME_TO_LIVE) return sortField(tree, "keys");
    // A restart resets all leases to their full TTL, so their order is random.
    if (path === LEASES && this.#hasRestarted) return sortField(tree, "leases");
    // Members are sorted by ID, and IDs are random.
    if (CLUSTER.test(path)) return sortField(tree, "members");
    return tree;
  }

  #recordIds(step: CallStep, bodies: readonly Buffer[]): void {
    const [body] = bodies;
    if (body === undefined) return;
    const fields = fieldsOf(step.request);
    if (step.path === methodPath("LeaseGrant") && fields !== undefined) {
      const { ID } = LeaseGrantResponse.decode(body);
      if ((fields["ID"] ?? 0) !== 0) return;
      this.#placeholders.addNumber(ID, `<lease ${this.#leases.length}>`);
      this.#leases.push(ID);
    }
    if (step.path === methodPath("Authenticate")) {
      const { token } = AuthenticateResponse.decode(body);
      this.#placeholders.text(token, `<token ${this.#tokens.length}>`);
      this.#tokens.push(token);
    }
    if (step.path === methodPath("MemberAdd")) {
      const { member } = MemberAddResponse.decode(body);
      this.#placeholders.addNumber(member?.ID ?? 0n, `<added ${this.#addedMembers.length}>`);
      this.#addedMembers.push(member?.ID ?? 0n);
    }
  }

  /** Executes a stream step. The resulting messages appear in `logs`. */
  async runStreamStep(step: StreamStep, shared: SharedBindings): Promise<void> {
    if (step.do === "restart") return this.#restart();
    if (step.do === "open") return this.#open(step.stream, step.path, step.metadata ?? {});
    const stream = this.#streams.get(step.stream);
    if (stream === undefined) return undefined;
    if (step.do === "send") {
      stream.call.send(this.#encode(stream.path, step.request, shared));
      if (step.isLast === true) stream.call.halfClose();
    } else if (step.do === "halfClose") stream.call.halfClose();
    else if (step.do === "untilEnded") await waitForStatus(stream.call);
    else this.#cancel(step.stream);
    return undefined;
  }

  /** Cancels and discards the stream, because the status of a canceled call does not depend on the server. */
  #cancel(name: string): void {
    this.#streams.get(name)?.call.cancel();
    this.#streams.delete(name);
  }

  #open(name: string, path: string, metadata: Readonly<Record<string, string>>): void {
    this.#cancel(name);
    this.#watcherMetadata ??= metadata;
    let messages = 0;
    const call = this.#channel.open(path, this.#withTokens(metadata), (body) => {
      if (this.#streams.get(name)?.call !== call) return;
      if (messages++ === 0) this.#record(`${name}, start`, { headers: call.envelope.headers });
      const tree = normalize(decode(path, body), this.#placeholders) as Message;
      this.#record(
        `${name}, watch ${(tree["watch_id"] as number | string | undefined) ?? 0}`,
        tree,
      );
    });
    this.#streams.set(name, { call, path });
    void call.finished.then(({ code, text }) => {
      if (this.#streams.get(name)?.call === call) {
        this.#record(`${name}, end`, { path, code, text, envelope: call.envelope });
      }
    });
  }

  #record(log: string, entry: Tree): void {
    this.received++;
    this.lastReceivedMs = performance.now();
    const entries = this.#logs.get(log);
    if (entries === undefined) this.#logs.set(log, [entry]);
    else entries.push(entry);
  }

  get hasStreams(): boolean {
    return this.#streams.size > 0;
  }

  /**
   * Returns the messages since the last `clearLogs`, grouped by stream and watcher, because the order across
   * watchers is nondeterministic.
   */
  logs(): Tree {
    return Object.fromEntries([...this.#logs].map(([name, entries]) => [name, [...entries]]));
  }

  clearLogs(): void {
    this.#logs.clear();
  }

  async #restart(): Promise<void> {
    const member = this.#cluster.member(0);
    this.#streams.clear();
    this.#hasRestarted = true;
    await member.kill();
    await member.start();
  }

  /**
   * Waits until all existing watchers have caught up. Creates a sentinel watcher and polls it with progress requests,
   * which the server answers only once the watcher is synced.
   */
  async waitUntilCaughtUp(shared: SharedBindings): Promise<void> {
    const seen: Message[] = [];
    const call = this.#channel.open(WATCH, this.#withTokens(this.#watcherMetadata), (body) =>
      seen.push(decode(WATCH, body) as Message),
    );
    const start_revision = shared.revision;
    const create = { create_request: { key: SENTINEL_KEY, start_revision } };
    call.send(this.#encode(WATCH, create, shared));
    try {
      await waitFor(() => seen.length > 0, `${this.kind} to create a watcher`, { intervalMs: 2 });
      await waitFor(
        async () => {
          if (seen.length > 1) return true;
          call.send(this.#encode(WATCH, { progress_request: {} }, shared));
          await pause(4);
          return seen.length > 1;
        },
        `the watchers of ${this.kind} to catch up`,
        { intervalMs: 10, timeoutMs: 5_000 },
      );
    } finally {
      call.cancel();
      await call.finished;
    }
  }

  logTail(): string {
    return this.#cluster.logs(30);
  }

  async dispose(): Promise<void> {
    this.#streams.clear();
    this.#channel.close();
    await this.#cluster.dispose();
  }
}
