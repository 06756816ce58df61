/** A bidirectional stream with one response per request. It stays with the member that has responded first. */
import { type EtcdError, ResponseHeader } from "@kvorum/proto";
import { CLUSTER_ID, type ModelMember, type Reply, type Request } from "./model-cluster.ts";

export interface StreamLink {
  readonly request: Request;
  readonly members: readonly ModelMember[];
  /** Sends a request through the path. */
  readonly send: (resolve: (reply: Reply) => void) => void;
  /** The reply if the stream's member dies. */
  readonly broken: Reply;
  readonly toError: (reply: Reply) => EtcdError;
}

export class ModelStream {
  readonly writableEnded = false;
  readonly #link: StreamLink;
  readonly #replies: (Reply | "canceled")[] = [];
  #member: ModelMember | undefined;
  #wake: (() => void) | undefined;

  constructor(link: StreamLink) {
    this.#link = link;
  }

  write(): void {
    const { request, send, broken } = this.#link;
    if (this.#member === undefined) return send((reply) => this.#push(reply));
    this.#member.receive(request, (reply) => this.#push(reply === "broken" ? broken : reply));
  }

  cancel(): void {
    this.#push("canceled");
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<{ header: ResponseHeader }, void, void> {
    const { members, broken, toError } = this.#link;
    for (;;) {
      if (this.#replies.length === 0) await new Promise<void>((wake) => (this.#wake = wake));
      const reply = this.#replies.shift()!;
      if (reply === "canceled") return;
      if (reply.status !== undefined) throw toError(reply);
      if (this.#member === undefined) {
        this.#member = members.find(({ id }) => id === reply.memberId)!;
        if (this.#member.state === "dead") throw toError(broken);
        this.#member.onDeath.add(() => this.#push(broken));
      }
      const memberId = BigInt(this.#member.id);
      yield { header: ResponseHeader.create({ clusterId: CLUSTER_ID, memberId }) };
    }
  }

  #push(reply: Reply | "canceled"): void {
    this.#replies.push(reply);
    this.#wake?.();
  }
}
