/** A client of a simulated cluster that sends expensive requests, and floods of small ones. */
import {
  EtcdError,
  EtcdErrors,
  LeaseGrantRequest,
  PutRequest,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import { hasWritten } from "./check-txns.ts";
import { bulkKey, RandomRequests } from "./random-requests.ts";
import type { WorkloadOptions } from "./workload.ts";

export interface NoisyClientOptions extends WorkloadOptions {
  /** Returns a value that no other write of the run has. */
  readonly uniqueValue: () => string;
}

const CONNECTION = { id: 1, address: "192.0.2.1:1", certificateName: "noisy" };
const FLOOD_REQUESTS = 16;
const LEASE_TTL_SECONDS = 2;
/** Errors which promise that the request had no effect. */
const REJECTIONS = [
  EtcdErrors.leaderChanged,
  EtcdErrors.tooManyRequests,
  EtcdErrors.compacted,
  EtcdErrors.futureRevision,
  EtcdErrors.leaseNotFound,
];

export class NoisyClient {
  readonly #options: NoisyClientOptions;

  constructor(options: NoisyClientOptions) {
    this.#options = options;
  }

  async sendRandomRequest(member: MemberInterface): Promise<void> {
    const { prng, uniqueValue } = this.#options;
    const api = member.withClient(CONNECTION);
    const requests = new RandomRequests(prng, api.currentRevision);
    const value = uniqueValue();
    const roll = prng.nextInt(100);
    if (roll < 15) await this.#txn(api, requests.fill(value), value);
    else if (roll < 50) await this.#txn(api, requests.writeTxn(value), value);
    else if (roll < 65) await this.#txn(api, requests.readOnlyTxn(), value);
    else if (roll < 77) await this.#range(api, requests);
    else if (roll < 85) await this.#delete(api, requests);
    else if (roll < 94) await this.#fillLease(api, requests, value);
    else await this.#flood(api, requests);
  }

  async #txn(api: MemberInterface, request: TxnRequest, requestText: string): Promise<void> {
    const { clock, history } = this.#options;
    const startMs = clock.monotonicMs();
    try {
      const response = await api.txn(request);
      history.txns.push({ request, response, startMs });
      const revision = response.header?.revision ?? 0;
      const hasText = Buffer.from(TxnRequest.encode(request)).includes(requestText);
      if (hasText && hasWritten(response)) {
        history.writes.push({ requestText, revision, startMs, endMs: clock.monotonicMs() });
      }
    } catch (error) {
      if (error instanceof EtcdError && REJECTIONS.some((status) => error.is(status))) {
        history.unappliedWrites.push(requestText);
      }
      throw error;
    }
  }

  async #range(api: MemberInterface, requests: RandomRequests): Promise<void> {
    const requestRange = requests.range();
    const record = this.#beginSingle({ requestRange });
    const responseRange = await api.range(requestRange);
    record({ responseRange }, responseRange);
  }

  async #delete(api: MemberInterface, requests: RandomRequests): Promise<void> {
    const requestDeleteRange = requests.deleteRange();
    const record = this.#beginSingle({ requestDeleteRange });
    const responseDeleteRange = await api.deleteRange(requestDeleteRange);
    record({ responseDeleteRange }, responseDeleteRange);
  }

  /** Returns a function that records the response as that of a transaction with this one operation. */
  #beginSingle(
    op: Partial<RequestOp>,
  ): (result: Partial<ResponseOp>, response: Pick<TxnResponse, "header">) => void {
    const { clock, history } = this.#options;
    const startMs = clock.monotonicMs();
    const request = TxnRequest.create({ success: [RequestOp.create(op)] });
    return (result, { header }) => {
      const response = TxnResponse.create({
        header,
        succeeded: true,
        responses: [ResponseOp.create(result)],
      });
      history.txns.push({ request, response, startMs });
    };
  }

  /** Attaches many keys to a lease, and revokes it or lets it expire. */
  async #fillLease(api: MemberInterface, requests: RandomRequests, value: string): Promise<void> {
    const { clock, prng, history } = this.#options;
    const sentMs = clock.monotonicMs();
    const { ID, TTL } = await api.leaseGrant(LeaseGrantRequest.create({ TTL: LEASE_TTL_SECONDS }));
    history.keepAlives.push({ lease: ID, sentMs, ttlSeconds: TTL });
    await this.#txn(api, requests.fill(value, ID), value);
    if (prng.chance(0.4)) return;
    history.revokedByClients.add(ID);
    await api.leaseRevoke({ ID });
  }

  async #flood(api: MemberInterface, requests: RandomRequests): Promise<void> {
    const { prng, uniqueValue } = this.#options;
    const send = (_: unknown, position: number): Promise<void> => {
      const value = uniqueValue();
      const roll = prng.nextInt(100);
      if (roll < 15) return this.#range(api, requests);
      if (roll < 25) return this.#txn(api, requests.writeTxn(value), value);
      const requestPut = PutRequest.create({ key: bulkKey(position), value: Buffer.from(value) });
      return this.#txn(
        api,
        TxnRequest.create({ success: [RequestOp.create({ requestPut })] }),
        value,
      );
    };
    await Promise.all(Array.from({ length: FLOOD_REQUESTS }, send));
  }
}
