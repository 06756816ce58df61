/** One or more bugs for each rule in the server's `member/log/duplicate-filter.ts`. */
import type { Edit, Mutation } from "./mutations.ts";

const inFile =
  (file: string) =>
  (find: string, replace = ""): Edit => ({ file, find, replace });
const filter = inFile("member/log/duplicate-filter.ts");
const applier = inFile("member/log/entry-applier.ts");
const table = inFile("store/state/write-results/result-table.ts");
const results = inFile("store/state/write-results/record-result.ts");
const machine = inFile("store/state/state-machine.ts");
const attempts = inFile("failover/write-attempts.ts");

const TWICE = /applied twice/;
const RESET = "this.endEpoch();\n    this.#stored = stored;";

function inServer(name: string, firstSeed: number, symptom: RegExp, ...edits: Edit[]): Mutation {
  return { name: `id-${name}`, simulation: "write-ids", firstSeed, symptom, edits };
}

function inClient(name: string, ...edits: Edit[]): Mutation {
  return { name: `id-client-${name}`, simulation: "client", symptom: TWICE, edits };
}

export const WRITE_ID_MUTATIONS: readonly Mutation[] = [
  inServer("table-ignored", 1, TWICE, filter("writeResults.find(data) !== undefined", "false")),
  inServer("unapplied-ignored", 1, TWICE, filter("this.#unapplied.set(key, { index, data });")),
  inServer(
    "rejection-not-recorded",
    1,
    TWICE,
    results("detail = encodeRejection(outcome);", "return true;"),
  ),
  inServer("floor-ignored", 1, TWICE, table(" && index >= this.#floor")),
  inServer(
    "floor-off-by-one",
    11,
    TWICE,
    table("view.setFloat64(0, index);", "view.setFloat64(0, index - 1);"),
  ),
  inServer("floor-not-stored", 11, TWICE, table("floor: this.#floor,", "floor: 0,")),
  inServer("future-position-accepted", 1, TWICE, filter(" || position.index >= index")),
  inServer("epoch-ignored", 13, /crosses the/, table(" && isSameEpoch", " && epochHigh !== 0")),
  inServer("earlier-terms-not-awaited", 2, TWICE, filter("term < node.term || ")),
  inServer("epoch-end-not-awaited", 9, /crosses the/, filter("canEndEpoch(data)", "false")),
  inServer(
    "forwarded-for-any-term",
    20,
    TWICE,
    filter(
      'node.propose(forwarded, "this-term")',
      'node.propose(forwarded, forwarded.every(hasWriteMark) ? undefined : "this-term")',
    ),
  ),
  inServer(
    "table-not-stored",
    4,
    /lost its result table/,
    machine("this.writeResults.save(backend, applied.index);"),
  ),
  inServer(
    "raft-snapshot-keeps-table",
    2,
    TWICE,
    table(RESET, `if (stored?.epoch === String(this.#epoch)) return; ${RESET}`),
  ),
  inServer(
    "user-ignored",
    4,
    /of \w+ leaks to/,
    results("result?.userHash !== hashUser(request)", "result === undefined"),
  ),
  inServer(
    "revocation-ignored",
    4,
    /after a revocation/,
    results("if (auth.isEnabled) authorize(state, request);"),
  ),
  inServer(
    "purge-ignored",
    2,
    /leaks a purged value/,
    results("mayBePurged(state, plan)", "false"),
  ),
  inServer(
    "read-at-later-revision",
    1,
    /two different results/,
    inFile("store/mvcc/txn/repeated-response.ts")(
      "RangeRequest.create(request), this.#revision)",
      "RangeRequest.create(request), this.#revision + 1)",
    ),
  ),
  inServer(
    "records-expire-by-time",
    1,
    TWICE,
    applier(
      "let { confState } = state.applied;",
      `let { confState } = state.applied;
    const [table, nowMs] = [state.writeResults, state.clock.wallMs()];
    if (table.epoch && nowMs - this.lastMs > 300_000) table.startEpoch(table.epoch, 0);
    this.lastMs = nowMs;`,
    ),
  ),
  inServer(
    "request-not-in-key",
    2,
    /has a result, but is not in the log/,
    inFile("store/state/write-results/marked-request.ts")(
      "crc32c(stable, id.hash2 >>> 0, start, end)",
      "0",
    ),
    results("getInt32(detail, end) !== readFingerprint(proposed)", "false"),
  ),
  inServer(
    "restore-keeps-epoch",
    7,
    /crosses the restore/,
    table(RESET, `if (!stored && this.#epoch) return; ${RESET}`),
  ),
  inServer("rescue-keeps-epoch", 1, /crosses the rescue/, machine("this.writeResults.endEpoch();")),
  inServer(
    "sole-rescue-keeps-epoch",
    27,
    /crosses the rescue/,
    inFile("member/routines/publisher.ts")("this.#options.isForced === true", "false"),
  ),
  inServer(
    "epoch-never-proposed",
    1,
    /has no epoch/,
    inFile("member/routines/write-epoch.ts")("startsWriteEpoch: true"),
  ),
  inServer(
    "table-unbounded",
    3,
    /the table of \w+ has/,
    table("this.#bytes + pageBytesMax > this.bytesMax", "false"),
  ),
  inServer(
    "full-table-rejects",
    4,
    /a first attempt fails/,
    filter(
      "!writeResults.covers(position)",
      "!writeResults.covers(position) || writeResults.bytes > writeResults.bytesMax * 0.8",
    ),
  ),
  inServer(
    "archive-skips-marked-entries",
    4,
    /replaying timeline|the archive restores/,
    inFile("store/archive/archived-entries.ts")(
      "kind === undefined ||",
      "kind === undefined || data[0] === 0xca ||",
    ),
  ),
  inServer(
    "table-in-snapshot-file",
    1,
    /snapshot file contains/,
    inFile("store/snapshot-file/etcd-buckets.ts")(
      "metaEntries(view, storageVersion))",
      `[...metaEntries(view, storageVersion), ...[Buffer.from("writeResults")]
        .map((key) => ({ key, value: view.get(buckets.meta, key) })).filter(({ value }) => value)])`,
    ),
  ),
  inClient(
    "assumes-proof",
    inFile("transport/log-position.ts")(
      "POSITION.exec(header) : null) ??",
      'POSITION.exec(header) : null) ?? POSITION.exec("0000000000000001.1") ??',
    ),
  ),
  inClient("resends-over-any-connection", attempts(" && last.epoch === position?.epoch")),
  inClient(
    "resends-with-new-id",
    attempts("if (!this.canResend(position)) {", "if (this.#idFailures >= 0) {"),
  ),
  inClient(
    "starts-over-after-expiry",
    attempts("    if (!group.isClosed) this.#idFailures++;", "    this.discard(group);"),
  ),
  inClient(
    "omits-cluster-id",
    inFile("transport/connection.ts")(
      "encoded.set(CLUSTER_ID_METADATA, isResend ? RESEND_CLUSTER_ID : FIRST_ATTEMPT_CLUSTER_ID);",
      ";",
    ),
  ),
];
