/** Compares a member's history, after snapshots, backfills and purges, with a straight replay of the log. */
import { type KeyValue, RangeAtRequest, RangeRequest } from "@kvorum/proto";
import { hasKey } from "../../store/history/segments/key-ranges.ts";
import { findPurge, purgesForKey } from "../../store/history/segments/purges.ts";
import { bytesToKey } from "../../base/lib/bytes.ts";
import { decodeRaftRequest } from "../../store/state/raft-request.ts";
import { type KeyInterval, toKeyInterval } from "../../store/mvcc/key-interval.ts";
import { type CommittedEntry, Violation } from "./commit-record.ts";
import { ALL_KEYS, type ReferenceModel } from "./reference-model.ts";
import type { SimApi } from "./sim-member.ts";

const SAMPLES = 8;

/**
 * Checks a sample of the retained revisions. Each must return exactly the versions that were not purged, and report the
 * purged keys as unknown.
 */
export async function checkHistory(
  name: string,
  api: SimApi,
  model: ReferenceModel,
): Promise<void> {
  const { store, purges } = model.state;
  const { reach } = await api.features.history.service
    .revisionAt({ revision: 0, time: 0 }, api.getCaller)
    .catch((error: Error) => {
      throw new Violation(`${name} serves no linearizable read of its history: ${error.message}`);
    });
  const oldest = reach!.revision || 1;
  const step = Math.ceil((store.currentRevision - oldest + 1) / SAMPLES);
  for (let revision = oldest; revision <= store.currentRevision; revision += step) {
    const found: KeyValue[] = [];
    const unknown: KeyInterval[] = [];
    const request = { ...ALL_KEYS, revision };
    for await (const part of api.features.history.service.rangeAt(
      RangeAtRequest.create(request),
      api.getCaller,
    )) {
      found.push(...part.kvs);
      unknown.push(...part.unknown.map(({ key, rangeEnd }) => toKeyInterval(key, rangeEnd)));
    }
    const expected = model.range(RangeRequest.create(request)).filter((kv) => {
      const key = bytesToKey(kv.key);
      const next = model.events.find((event) => event.key === key && event.revision > revision);
      if (findPurge(purgesForKey(purges.all, key), next?.revision ?? Infinity) === undefined) {
        return true;
      }
      if (unknown.some((range) => hasKey(range, key))) return false;
      throw new Violation(
        `${name} reports the purged key ${key} as absent at revision ${revision}`,
      );
    });
    if (formatKvs(found) !== formatKvs(expected)) {
      const mismatch = `[${formatKvs(found)}], expected [${formatKvs(expected)}]`;
      throw new Violation(`the history of ${name} at revision ${revision} is ${mismatch}`);
    }
  }
}

export function isPurge({ entry }: CommittedEntry): boolean {
  if (entry.type !== "EntryNormal" || entry.data.length === 0) return false;
  return decodeRaftRequest(entry.data).request?.kind === "historyPurge";
}

function formatKvs(kvs: readonly KeyValue[]): string {
  return kvs
    .map((kv) => `${bytesToKey(kv.key)}=${bytesToKey(kv.value)}@${kv.modRevision}`)
    .join(" ");
}
