import {
  ClientFilter,
  type ClientKillResponse,
  type ClientListResponse,
  Limit,
  type LimitListResponse,
  LimitTarget,
  Protection,
  type ProtectionListResponse,
  type RuleChangeResponse,
  type TopRequest,
  type TopResponse,
  Traffic,
} from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import { checkFields } from "../transport/check-argument.ts";
import type { CallOptions } from "../transport/options.ts";
import { type CheckedInvoker, checkRequest, withChecks } from "./check-request.ts";

const FILTER_FIELDS = ["connection", "address", "user"];

export interface LimitInput extends Partial<Omit<Limit, "target">> {
  readonly target: Partial<LimitTarget>;
}

/**
 * Load by client, rate limits and protected prefixes. etcd returns
 * Unimplemented. `top`, `clientList` and `clientKill` concern only the member that responds.
 */
export class TrafficClient {
  readonly #invoker: CheckedInvoker;

  constructor(invoker: Invoker) {
    this.#invoker = withChecks(invoker);
  }

  top(request: Partial<TopRequest> = {}, options?: CallOptions): Promise<TopResponse> {
    return this.#invoker.unary(Traffic.top, request, "repeatable", options);
  }

  async clientList(
    input: Partial<ClientFilter> & { readonly limit?: number } = {},
    options?: CallOptions,
  ): Promise<ClientListResponse> {
    checkFields("the filter", input, [...FILTER_FIELDS, "limit"]);
    const { limit = 0, ...filter } = input;
    const request = { filter: ClientFilter.create(filter), limit };
    return this.#invoker.unary(Traffic.clientList, request, "repeatable", options);
  }

  /** Closes the matching connections. With `blockMs`, the member also rejects the client's requests for that long. */
  async clientKill(
    input: Partial<ClientFilter> & { readonly blockMs?: number },
    options?: CallOptions,
  ): Promise<ClientKillResponse> {
    checkFields("the filter", input, [...FILTER_FIELDS, "blockMs"]);
    const { blockMs = 0, ...filter } = input;
    const request = { filter: ClientFilter.create(filter), blockMs };
    return this.#invoker.unary(Traffic.clientKill, request, "nonRepeatable", options);
  }

  /** Ends the matching blocks early. */
  async clientUnblock(
    filter: Partial<Omit<ClientFilter, "connection">>,
    options?: CallOptions,
  ): Promise<ClientKillResponse> {
    checkRequest(ClientFilter, filter, "the filter");
    const request = { filter: ClientFilter.create(filter), unblock: true };
    return this.#invoker.unary(Traffic.clientKill, request, "nonRepeatable", options);
  }

  async limitSet(input: LimitInput, options?: CallOptions): Promise<RuleChangeResponse> {
    checkRequest(LimitTarget, input?.target, "target");
    checkRequest(Limit, { ...input, target: undefined });
    const limit = Limit.create({ ...input, target: LimitTarget.create(input.target) });
    return this.#invoker.unary(Traffic.limitSet, { limit }, "nonRepeatable", options);
  }

  async limitUnset(
    target: Partial<LimitTarget>,
    options?: CallOptions,
  ): Promise<RuleChangeResponse> {
    checkRequest(LimitTarget, target, "target");
    const request = { target: LimitTarget.create(target) };
    return this.#invoker.unary(Traffic.limitUnset, request, "nonRepeatable", options);
  }

  limitList(options?: CallOptions): Promise<LimitListResponse> {
    return this.#invoker.unary(Traffic.limitList, {}, "repeatable", options);
  }

  async protectionSet(input: Protection, options?: CallOptions): Promise<RuleChangeResponse> {
    checkRequest(Protection, input);
    const request = { protection: Protection.create(input) };
    return this.#invoker.unary(Traffic.protectionSet, request, "nonRepeatable", options);
  }

  protectionUnset(prefix: Uint8Array, options?: CallOptions): Promise<RuleChangeResponse> {
    return this.#invoker.unary(Traffic.protectionUnset, { prefix }, "nonRepeatable", options);
  }

  protectionList(options?: CallOptions): Promise<ProtectionListResponse> {
    return this.#invoker.unary(Traffic.protectionList, {}, "repeatable", options);
  }
}
