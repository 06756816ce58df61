/** `/v2/keys`: reads, writes and watches the tree. */
import type { ReadMemory } from "../../lib/read-memory.ts";
import type { MemberPort } from "../../member/ports.ts";
import { notAllowed } from "../not-allowed.ts";
import type { EventSource, V2Answer, V2Request, V2Route } from "../route.ts";
import type { Tree, TreeAnswer } from "../tree.ts";
import { type KeyRequest, readKeyRequest } from "./key-request.ts";
import type { StoreCounts } from "./store-counts.ts";

const METHODS = ["HEAD", "GET", "PUT", "POST", "DELETE"];
const CHANGES_WITH_VALUE: ReadonlySet<string> = new Set([
  "set",
  "create",
  "update",
  "compareAndSwap",
]);

export interface KeysOptions {
  readonly treeOf: (member: MemberPort) => Tree;
  /**
   * Starts a watch. Resolves once it is certain that no events were missed, and rejects with a `TreeError`
   * otherwise.
   */
  readonly wait: (member: MemberPort, request: KeyRequest) => Promise<EventSource>;
  /** Returns the Raft commit index. */
  readonly raftIndex: () => number;
  readonly counts: StoreCounts;
}

export function createKeysRoute(options: KeysOptions): V2Route {
  const { treeOf, wait, raftIndex, counts } = options;
  const headersFor = (member: MemberPort, index: number): Record<string, string> => ({
    "X-Etcd-Index": String(index),
    "X-Raft-Index": String(raftIndex()),
    "X-Raft-Term": String(member.headerFields().raftTerm),
  });
  return async (request: V2Request): Promise<V2Answer> => {
    if (!METHODS.includes(request.method)) return notAllowed(METHODS);
    const { member } = request;
    const wanted = readKeyRequest(request);
    if (wanted.wait) {
      const index = member.currentRevision;
      const events = await wait(member, wanted);
      return { status: 200, headers: headersFor(member, index), events };
    }
    const answer = await counts.count(wanted, carryOut(treeOf(member), wanted, request.memory));
    const { index, ...event } = answer;
    const isBrief = wanted.noValueOnSuccess && CHANGES_WITH_VALUE.has(event.action);
    return {
      status: isNew(answer) ? 201 : 200,
      headers: headersFor(member, index),
      body: isBrief ? { action: event.action } : event,
    };
  };
}

function carryOut(tree: Tree, request: KeyRequest, memory?: ReadMemory): Promise<TreeAnswer> {
  const { method, path } = request;
  if (method === "PUT") return tree.set(path, request);
  if (method === "POST") return tree.createInOrder(path, request);
  if (method === "DELETE") return tree.delete(path, request);
  return tree.get(path, request, memory);
}

function isNew({ action, prevNode }: TreeAnswer): boolean {
  return action === "create" || (action === "set" && prevNode === undefined);
}
