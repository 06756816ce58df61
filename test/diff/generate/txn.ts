import type { CallStep } from "../sequence.ts";
import type { Random } from "../random.ts";
import type { Fields, Value } from "../value.ts";
import { call, deleteRequest, leaseId, putRequest, rangeRequest } from "./kv.ts";
import { extreme, keyRange, revision, value } from "./parts.ts";

const ONEOFS: readonly ((random: Random) => Fields)[] = [
  (random) => ({ version: random.chance(0.1) ? extreme(random) : random.below(4) }),
  (random) => ({ create_revision: revision(random) }),
  (random) => ({ mod_revision: revision(random) }),
  (random) => ({ value: value(random) }),
  (random) => ({ lease: leaseId(random) }),
];

function compare(random: Random): Fields {
  const target = random.below(5);
  // Occasionally the oneof is missing or does not match the target, or the enum values are out of range.
  const oneof = random.chance(0.08) ? random.pick(ONEOFS) : ONEOFS[target];
  const isInvalidResult = random.chance(0.03);
  return {
    result: isInvalidResult ? random.pick([4, 9, -1]) : random.below(4),
    target: random.chance(0.03) ? random.pick([5, -1, 77]) : target,
    ...keyRange(random),
    ...(random.chance(0.05) ? {} : (oneof as (random: Random) => Fields)(random)),
  };
}

function operation(random: Random, depth: number): Fields {
  return random.weighted<() => Fields>([
    [5, () => ({ request_range: rangeRequest(random) })],
    [8, () => ({ request_put: putRequest(random) })],
    [3, () => ({ request_delete_range: deleteRequest(random) })],
    [depth < 3 ? 2 : 0, () => ({ request_txn: txnRequest(random, depth + 1) })],
    [0.15, () => ({})],
    [0.1, () => ({ request_put: {} })],
  ])();
}

function branch(random: Random, depth: number): Value {
  return random.list(random.pick([0, 1, 1, 2, 2, 3, 5]), () => operation(random, depth));
}

export function txnRequest(random: Random, depth = 0): Fields {
  const compares = random.list(random.pick([0, 0, 1, 1, 1, 2, 3]), () => compare(random));
  return {
    ...(compares.length > 0 ? { compare: compares } : {}),
    success: branch(random, depth),
    ...(random.chance(0.7) ? { failure: branch(random, depth) } : {}),
  };
}

/**
 * Removes a combination that crashes etcd: a put with ignore_value or ignore_lease on a key that the same transaction
 * has deleted. etcd's validation lets such a put through only if the deleted range is open-ended.
 */
function withoutEtcdCrash(request: Fields): Fields {
  const deletesOpenRange = /"request_delete_range":\{[^{}]*"range_end":"\\u0000"/;
  const text = JSON.stringify(request);
  if (!deletesOpenRange.test(text)) return request;
  return JSON.parse(text.replaceAll(/,"ignore_(?:value|lease)":true/g, "")) as Fields;
}

/** Transactions at and above the operation limit, in each list that counts toward it. */
function oversizedTxn(random: Random): Fields {
  const opCount = random.pick([127, 128, 129, 200]);
  const gets = random.list(opCount, () => ({ request_range: { key: "a" } }));
  return random.pick<Fields>([
    { success: gets },
    { failure: gets },
    { compare: random.list(opCount, () => ({ target: 0, result: 3, key: "zz", version: 9 })) },
    { success: [{ request_txn: { success: gets } }] },
    { success: [{ request_put: { key: "a" } }, { request_txn: { failure: gets } }] },
  ]);
}

/** Puts and deletes of the same keys. Some combinations are allowed in one transaction, others are not. */
function overlappingTxn(random: Random): Fields {
  const write = (): Fields =>
    random.weighted<Fields>([
      [3, { request_put: { key: random.pick(["a", "b", "c"]), value: "t" } }],
      [
        2,
        {
          request_delete_range: {
            key: random.pick(["a", "b"]),
            range_end: random.pick(["b", "c", "\0"]),
          },
        },
      ],
      [1, { request_delete_range: { key: random.pick(["a", "b", "c"]) } }],
      [1, { request_range: { key: "a", range_end: "\0" } }],
    ]);
  const inner = (): Fields => ({
    request_txn: { success: random.list(2, write), failure: [write()] },
  });
  const operations = random.list(1 + random.below(3), () =>
    random.chance(0.3) ? inner() : write(),
  );
  return random.chance(0.5)
    ? { success: operations }
    : { compare: [{ key: "a", result: 2 }], success: operations, failure: [write()] };
}

export function txnStep(random: Random): CallStep {
  return random.weighted<() => CallStep>([
    [20, () => call("Txn", withoutEtcdCrash(txnRequest(random)))],
    [6, () => call("Txn", overlappingTxn(random))],
    [0.7, () => call("Txn", oversizedTxn(random))],
  ])();
}
