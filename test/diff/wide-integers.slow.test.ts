/** Sends integers that a double cannot hold in every field that a client chooses. Random sequences draw only some. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { formatDifference } from "./differential.ts";
import { call } from "./generate/kv.ts";
import { WIDE_INTEGERS } from "./generate/parts.ts";
import { methodPath } from "./methods.ts";
import { runSequence } from "./run-sequence.ts";
import type { Step } from "./sequence.ts";
import type { Fields, Value } from "./value.ts";

const { skip } = await goTools("etcd");
const OPTIONS = { left: "etcd", right: "kvorum", calls: 0 } as const;
const RANGE_FIELDS = [
  "limit",
  "revision",
  "min_mod_revision",
  "max_mod_revision",
  "min_create_revision",
  "max_create_revision",
];

const send = (request: Fields): Step => ({ do: "send", stream: "w", request });
const watch = (fields: Fields): Step => send({ create_request: { key: "a", ...fields } });
const put = call("Put", { key: "a", value: "v" });

function callsWith(integer: Value): Step[] {
  const comparisons = ["version", "create_revision", "mod_revision"].flatMap((field, target) =>
    [0, 1, 2, 3].map((result) => ({
      request_txn: { compare: [{ key: "a", target, result, [field]: integer }] },
    })),
  );
  const leader = { name: "a", key: "a", rev: integer, lease: 404 };
  return [
    ...RANGE_FIELDS.map((field) => call("Range", { key: "a", range_end: "z", [field]: integer })),
    call("Txn", { success: comparisons }),
    call("HashKV", { revision: integer }),
    call("Compact", { revision: integer }),
    call("Resign", { leader }),
    {
      do: "together",
      steps: [call("LeaseGrant", { TTL: integer, ID: 7 }), call("LeaseRevoke", { ID: 7 })],
    },
  ];
}

test("64-bit integers get the same responses as from etcd", { skip }, async () => {
  const ids = [...WIDE_INTEGERS, -2];
  const steps: Step[] = [
    put,
    call("Put", { key: "b" }),
    ...WIDE_INTEGERS.flatMap(callsWith),
    { do: "open", stream: "w", path: methodPath("Watch") },
    ...ids.map((watch_id) => watch({ watch_id })),
    watch({ watch_id: ids[0]! }),
    put,
    send({ progress_request: {} }),
    ...ids.flatMap((watch_id) => [send({ cancel_request: { watch_id } }), put]),
    call("Compact", { revision: 5 }),
    watch({ watch_id: ids[1]!, start_revision: 2 }),
    watch({ watch_id: -1 }),
    ...WIDE_INTEGERS.map((start_revision) => watch({ start_revision })),
    put,
  ];
  const sequence = { seed: 0, flags: {}, steps };
  const { difference, known } = await runSequence(sequence, OPTIONS);
  if (difference !== undefined) assert.fail(formatDifference(sequence, difference, OPTIONS));
  assert.deepEqual([...known], []);
});
