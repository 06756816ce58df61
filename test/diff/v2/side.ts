/** One of the two compared servers, with placeholders for its indexes. */
import { Agent, type ClientRequest, type IncomingMessage, request } from "node:http";
import type { Tree } from "../wire-tree.ts";
import type { Call, IndexReference, Parameters } from "./sequence.ts";

const TIMEOUT_MS = 15_000;
const CLOCK_SLACK_MS = 3_000;
/** Upper bound on the duration of a run. */
const RUN_MS = 90_000;
/** TTLs are rounded up to a multiple of this. */
const TTL_SECONDS = 50;
/** Matches the name of an in-order node, which is its zero-padded index. */
const IN_ORDER = /(?<=\/)\d{20}(?=$|\/)/g;
const INDEX_FIELDS = new Set(["index", "modifiedIndex", "createdIndex"]);

interface RawResponse {
  /** True if the client requested sorted nodes. Otherwise any order is accepted. */
  readonly isSorted: boolean;
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

/** A long-polling watch request. */
export class PendingWatch {
  #response: RawResponse | undefined;
  readonly #side: Side;
  readonly #request: ClientRequest;

  constructor(side: Side, sent: ClientRequest, result: Promise<RawResponse>) {
    this.#side = side;
    this.#request = sent;
    result.then(
      (one) => (this.#response = one),
      () => undefined,
    );
  }

  /** The normalized response, or "pending". */
  get result(): Tree {
    return this.#response === undefined ? "pending" : this.#side.comparable(this.#response);
  }

  cancel(): void {
    this.#request.destroy();
  }
}

export class Side {
  readonly #endpoint: string;
  readonly #dir: string;
  readonly #agent = new Agent({ keepAlive: true });
  /** The index after each step that changed it. */
  readonly #indexes: { readonly step: number; readonly index: number }[] = [];

  /** All paths are relative to `dir`, which must not exist yet. */
  constructor(endpoint: string, dir: string) {
    this.#endpoint = endpoint;
    this.#dir = dir;
  }

  async call(call: Call, step: number): Promise<Tree> {
    const { result } = this.#send(call, this.#agent);
    const response = await result;
    this.#recordIndex(step, response);
    return this.comparable(response);
  }

  /** Resolves when the response headers arrive. From then on, the watch sees every change. */
  async wait(call: Call): Promise<PendingWatch> {
    const { sent, headersReceived, result } = this.#send(call, new Agent());
    const wait = new PendingWatch(this, sent, result);
    await headersReceived;
    return wait;
  }

  close(): void {
    this.#agent.destroy();
  }

  #send({ method, path, query, form }: Call, agent: Agent) {
    const keyPath = `${this.#dir}${path === "/" ? "" : path}`;
    const encoded = keyPath.split("/").map(encodeURIComponent).join("/");
    const parameters = this.#encode(query);
    const body = form === undefined ? undefined : this.#encode(form);
    const isSorted = query["sorted"] === "true" || query["sorted"] === "1";
    const type = "application/x-www-form-urlencoded";
    const sent = request(`http://${this.#endpoint}/v2/keys${encoded}?${parameters}`, {
      method,
      agent,
      headers: body === undefined ? {} : { "content-type": type },
    });
    const headersReceived = new Promise<IncomingMessage>((resolve, reject) => {
      const onTimeout = () => sent.destroy(new Error(`${method} ${path}: no response`));
      const timer = setTimeout(onTimeout, TIMEOUT_MS);
      sent.once("response", resolve).once("error", reject);
      sent.once("close", () => clearTimeout(timer));
      sent.once("response", () => clearTimeout(timer));
    });
    sent.end(body);
    return {
      sent,
      headersReceived,
      result: headersReceived.then((response) => readBody(response, isSorted)),
    };
  }

  #encode(parameters: Parameters): string {
    const entries = Object.entries(parameters).map(([name, value]): [string, string] => [
      name,
      typeof value === "string" ? value : String(this.#resolve(value)),
    ]);
    return new URLSearchParams(entries).toString();
  }

  #resolve({ $after, plus }: IndexReference): number {
    return (this.#indexes.findLast(({ step }) => step <= $after)?.index ?? 1) + plus;
  }

  #recordIndex(step: number, { headers, body }: RawResponse): void {
    const parsed = parse(body);
    const errorIndex =
      typeof parsed === "object" && "errorCode" in parsed ? parsed["index"] : undefined;
    const index = Number(headers["x-etcd-index"] ?? errorIndex ?? 0);
    if (index > (this.#indexes.at(-1)?.index ?? 0)) this.#indexes.push({ step, index });
  }

  /** Returns a placeholder that names the step that produced the index. */
  #indexPlaceholder(index: number): string {
    if (index === 0) return "none";
    const last = this.#indexes.findLast((i) => i.index <= index);
    if (last === undefined) return "before the run";
    const offset = index - last.index;
    return `step ${last.step}${offset === 0 ? "" : ` + ${offset}`}`;
  }

  /** Returns the response with server-specific values masked. */
  comparable({ isSorted, status, headers, body }: RawResponse): Tree {
    const comparable = this.#normalize(parse(body));
    const presence = (name: string): string => (headers[name] === undefined ? "missing" : "there");
    const index = headers["x-etcd-index"];
    return {
      status,
      type: headers["content-type"] ?? "none",
      allow: headers["allow"] ?? "",
      "x-etcd-index": index === undefined ? "missing" : this.#indexPlaceholder(Number(index)),
      "x-raft-index": presence("x-raft-index"),
      "x-raft-term": presence("x-raft-term"),
      "x-etcd-cluster-id": presence("x-etcd-cluster-id"),
      body: isSorted ? comparable : sortNodes(comparable),
    };
  }

  #normalize(tree: Tree, name = "", parent: Tree = ""): Tree {
    if (Array.isArray(tree)) return tree.map((item: Tree) => this.#normalize(item));
    if (typeof tree === "object") {
      return Object.fromEntries(
        Object.entries(tree).map(([key, value]) => [key, this.#normalize(value, key, tree)]),
      );
    }
    if (typeof tree === "number") {
      if (INDEX_FIELDS.has(name)) return this.#indexPlaceholder(tree);
      return name === "ttl" ? Math.ceil(tree / TTL_SECONDS) * TTL_SECONDS : tree;
    }
    if (name === "expiration") {
      return expiresOnTime(String(tree), parent) ? "<after the ttl>" : tree;
    }
    if (name !== "key" && name !== "cause") return tree;
    const keyPath = String(tree)
      .replaceAll(this.#dir, "")
      .replaceAll(IN_ORDER, this.#maskInOrderKey);
    return name === "cause"
      ? keyPath.replaceAll(/(?<=\[|!= )\d+(?=\]| !=)/g, this.#maskCauseIndex)
      : keyPath;
  }

  readonly #maskInOrderKey = (digits: string): string =>
    `<${this.#indexPlaceholder(Number(digits))}>`;

  readonly #maskCauseIndex = (digits: string): string => this.#indexPlaceholder(Number(digits));
}

async function readBody(response: IncomingMessage, isSorted: boolean): Promise<RawResponse> {
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(chunk as Buffer);
  const { statusCode: status = 0, headers } = response;
  return { isSorted, status, headers, body: Buffer.concat(chunks).toString() };
}

/** Returns the tree with each directory's nodes sorted by key. */
function sortNodes(tree: Tree): Tree {
  if (typeof tree !== "object") return tree;
  if (!Array.isArray(tree)) {
    return Object.fromEntries(
      Object.entries(tree).map(([name, value]) => [name, sortNodes(value)]),
    );
  }
  const keyOf = (node: Tree): string => (node as { readonly key: string }).key;
  const nodes = tree as readonly Tree[];
  return nodes.map(sortNodes).sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

function parse(body: string): Tree {
  try {
    return JSON.parse(body) as Tree;
  } catch {
    return body;
  }
}

/** Reports whether the expiration time matches the node's TTL. A historical event may be some seconds old. */
function expiresOnTime(expiration: string, node: Tree): boolean {
  const { ttl = 0 } = node as { readonly ttl?: number };
  const skewMs = Date.now() + ttl * 1000 - Date.parse(expiration);
  return skewMs > -CLOCK_SLACK_MS && skewMs < RUN_MS;
}
