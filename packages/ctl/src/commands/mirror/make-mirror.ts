/**
 * `make-mirror`: replicates keys to another cluster. It first copies all keys at one revision, then replays every later
 * change. A transaction holds whole revisions, unless a single one exceeds `--max-txn-ops`.
 */
import { randomBytes } from "node:crypto";
import {
  hideEndpointPasswords,
  compare,
  deleteOp,
  type KeyValue,
  RangeRequest,
  type ResponseHeader,
  TxnRequest,
} from "@kvorum/proto";
import {
  type Client,
  putOp,
  RestoreDetector,
  WatchCompactedError,
  type WatchOptions,
} from "@kvorum/client";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError, CtlError, Explanation } from "../../ctl-error.ts";
import { formatError, formatWatchError } from "../../format-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { prefixRange, startsWith } from "../../input/key-range.ts";
import { formatKeyCount } from "../../printers/format-key.ts";
import { GuardedWriter, type Step } from "../../bulk/guarded-writer.ts";
import { leaseOptions, LeaseRule } from "../../bulk/lease-rule.ts";
import { isRangeEmpty, readKeys } from "../../bulk/read-keys.ts";
import { SkippedKeys } from "../../bulk/skipped-keys.ts";
import { RequestWindow } from "../../bulk/request-window.ts";
import {
  CompactedDuringReadError,
  nextKey,
  retryOnCompaction,
  readPages,
  type Store,
} from "../../keyspace/pages.ts";
import { type Report, textListing } from "../../report.ts";
import { withDestination } from "../../session/session.ts";
import { checkDeletions } from "../../bulk/protections.ts";
import { backOff, withBackoff } from "../../keyspace/back-off.ts";
import { DestinationAdvice } from "./destination-advice.ts";
import { replayRevisions } from "./replay-revisions.ts";
import type { Change } from "./revision-backlog.ts";

const PAGE_SIZE = 1000;
const REPORT_INTERVAL_MS = 30_000;

const PROBE_TTL_SECONDS = 60;

const SOURCE_RESTORED =
  "the source was restored, so the destination may have newer data; to mirror the source again, delete the mirrored keys and rerun the command without --rev";
const DESTINATION_RESTORED =
  "Warning: the destination was restored, and may lack earlier changes; to copy all keys again, rerun the command without --rev";

/** A mirror runs unattended, so it outwaits a rate limit however long that takes. */
const persist = <T>(send: () => Promise<T>): Promise<T> => backOff(send, { patienceMs: Infinity });

interface Clusters {
  readonly source: Client;
  readonly destination: Client;
  readonly advice: DestinationAdvice;
}

/** Throws if the mirror would endlessly replicate its own writes. */
async function rejectLoop(clusters: Clusters): Promise<void> {
  if (!(await isSameCluster(clusters))) return;
  throw badArguments(
    "the destination is the source cluster, so the mirror would replicate its own writes; " +
      "specify a --prefix, and a --dest-prefix that does not start with it",
  );
}

/**
 * Clusters bootstrapped with the same flags, such as the defaults, have the same cluster ID. A probe lease
 * distinguishes them, because it exists only in the cluster that granted it.
 */
async function isSameCluster({ source, destination, advice }: Clusters): Promise<boolean> {
  const ID = BigInt.asUintN(63, randomBytes(8).readBigUInt64BE());
  const [sourceLease, destinationLease] = await Promise.all([
    source.lease.timeToLive({ ID }),
    advice.track(destination.lease.timeToLive({ ID })),
  ]);
  if (sourceLease.header?.clusterId !== destinationLease.header?.clusterId) return false;
  await advice.track(destination.lease.grant({ ID, TTL: PROBE_TTL_SECONDS }));
  try {
    return (await source.lease.timeToLive({ ID })).TTL > 0;
  } finally {
    await advice.track(destination.lease.revoke(ID));
  }
}

class Mirror {
  readonly #clusters: Clusters;
  readonly #prefix: string;
  readonly #destinationPrefix: Uint8Array;
  readonly #maxTxnOps: number;
  readonly #warn: (text: string) => void;
  readonly #store: Store;
  readonly #skipped = new SkippedKeys();
  readonly #leases: LeaseRule;
  readonly #includesLeased: boolean;
  #notesPrinted = 0;
  #lastWrite = new RestoreDetector();
  /** The number of keys written and deleted so far. */
  total = 0;

  constructor(clusters: Clusters, { flags, io }: CommandContext) {
    this.#warn = (text) => io.err(`${text}\n`);
    this.#clusters = clusters;
    const { destination: client, advice } = clusters;
    this.#store = { client, call: (send) => advice.track(persist(() => send({}))) };
    this.#leases = new LeaseRule(this.#store, this.#skipped, leaseOptions(flags));
    this.#includesLeased = flags.bool("include-leased");
    this.#prefix = flags.string("prefix");
    this.#maxTxnOps = Number(flags.bigint("max-txn-ops")) || Infinity;
    const destPrefixFlag = flags.string("dest-prefix");
    const keepsPrefix = destPrefixFlag === "" && !flags.bool("no-dest-prefix");
    this.#destinationPrefix = toBytes(keepsPrefix ? this.#prefix : destPrefixFlag);
  }

  #destinationKey(key: Uint8Array): Uint8Array {
    return Buffer.concat([this.#destinationPrefix, key.subarray(toBytes(this.#prefix).length)]);
  }

  /** Applies the rule for leases. `existing` has the destination's versions of the keys, if they have been read. */
  async #select(
    changes: readonly Change[],
    existing: readonly (KeyValue | undefined)[] = [],
  ): Promise<Change[]> {
    const selected: Change[] = [];
    for (const [i, change] of changes.entries()) {
      const { kv, isDeletion } = change;
      if (!isDeletion && kv.lease !== 0n && !this.#leases.allowsWithoutLease(kv.key)) continue;
      const [key, after] = [this.#destinationKey(kv.key), isDeletion ? undefined : { lease: 0n }];
      if (this.#includesLeased || (await this.#leases.allows({ key, before: existing[i], after })))
        selected.push(change);
    }
    return selected;
  }

  #readDestination(changes: readonly Change[], store = this.#store) {
    return readKeys(
      store,
      changes.map(({ kv }) => this.#destinationKey(kv.key)),
    );
  }

  /** A mirror runs for long and locks come and go, so it reports only when a new reason appears. */
  #reportSkipped(): void {
    const notes = this.#skipped.leaseNotes;
    if (notes.length === this.#notesPrinted) return;
    this.#notesPrinted = notes.length;
    for (const note of notes) this.#warn(`Warning: ${note}`);
  }

  /** Sends one transaction, and resolves to its header. It reads the destination only if a key there has a lease. */
  async #send(changes: readonly Change[]): Promise<ResponseHeader | undefined> {
    const { client, call } = this.#store;
    for (let rest = await this.#select(changes); rest.length > 0;) {
      const keys = rest.map(({ kv }) => this.#destinationKey(kv.key));
      const request = TxnRequest.create({
        compare: this.#includesLeased ? [] : keys.map((key) => compare(key, "lease", "=", 0n)),
        success: rest.map(({ kv, isDeletion }, i) =>
          isDeletion ? deleteOp(keys[i]!) : putOp(keys[i]!, kv.value),
        ),
      });
      const { header, succeeded } = await call(() => client.kv.txn(request));
      if (succeeded) {
        this.total += rest.length;
        return header;
      }
      rest = await this.#select(rest, await this.#readDestination(rest));
    }
    return undefined;
  }

  async checkForLoop(): Promise<void> {
    if (!startsWith(this.#destinationPrefix, toBytes(this.#prefix))) return;
    await rejectLoop(this.#clusters);
  }

  /** Copies all keys. Returns the header with the revision at which they were read. */
  async copy(): Promise<ResponseHeader | undefined> {
    const { source } = this.#clusters;
    const { header } = await persist(() =>
      source.kv.range({ key: toBytes(this.#prefix || "foo") }),
    );
    const revision = header?.revision ?? 0;
    const window = new RequestWindow(1);
    let range = prefixRange(this.#prefix);
    for (;;) {
      const request = RangeRequest.create({ ...range, revision, limit: PAGE_SIZE });
      const { kvs, more } = await persist(() => source.kv.range(request));
      for (const kv of kvs) {
        await window.start(kv.key.length + kv.value.length, async () => {
          const written = await this.#send([{ kv, isDeletion: false }]);
          if (written) this.#lastWrite = new RestoreDetector(written);
        });
      }
      await window.finish();
      this.#reportSkipped();
      const last = kvs.at(-1);
      if (!more || last === undefined) return header;
      range = { ...range, key: nextKey(last.key) };
    }
  }

  /** Copies all keys in batched transactions. The operation is idempotent. */
  async copyOnce(call: Store["call"]): Promise<Report> {
    const { source, destination, advice } = this.#clusters;
    let written = 0;
    const store = withBackoff({ client: destination, call: (send) => advice.track(call(send)) });
    const writer = new GuardedWriter<Step>(store, (steps) => void (written += steps.length));
    let [keys, revision] = [0, 0];
    try {
      let mayHaveLeases: boolean | undefined;
      for await (const page of readPages({ client: source, call }, prefixRange(this.#prefix))) {
        const changes = page.kvs.map((kv) => ({ kv, isDeletion: false }));
        mayHaveLeases ??=
          !this.#includesLeased &&
          !(await isRangeEmpty(store, prefixRange(fromBytes(this.#destinationPrefix))));
        const existing = mayHaveLeases ? await this.#readDestination(changes, store) : [];
        for (const { kv } of await this.#select(changes, existing)) {
          await writer.add({
            guards: [],
            operations: [putOp(this.#destinationKey(kv.key), kv.value)],
          });
          keys++;
        }
        ({ revision } = page);
      }
      await writer.finish();
    } catch (error) {
      await writer.abort();
      if (written === 0 || error instanceof CompactedDuringReadError) throw error;
      const text = `${formatError(error)}; at least ${formatKeyCount(written)} copied; run the command again`;
      throw commandError(text, { cause: error });
    }
    this.#reportSkipped();
    const skipped = this.#skipped.fields;
    const fields = { revision, keys, ...(skipped && { skipped }) };
    return textListing([`${formatKeyCount(keys)} copied`], fields);
  }

  /** Replicates changes from a revision onward, until an error occurs. */
  async follow(start: Pick<WatchOptions, "startRevision" | "after">): Promise<void> {
    const watcher = this.#clusters.source.watch({ ...prefixRange(this.#prefix), ...start });
    await replayRevisions(watcher, this.#maxTxnOps, (changes) => this.#write(changes));
  }

  async #write(changes: readonly Change[]): Promise<void> {
    await this.#checkProtections(changes.flatMap(({ kv, isDeletion }) => (isDeletion ? kv : [])));
    for (let start = 0; start < changes.length; start += this.#maxTxnOps) {
      const header = await this.#send(changes.slice(start, start + this.#maxTxnOps));
      this.#reportSkipped();
      if (header === undefined) continue;
      // However long the mirror was idle, other clients' writes do not explain a bump.
      if (this.#lastWrite.isRestored(header) || this.#lastWrite.isBumped(header, 0))
        this.#warn(DESTINATION_RESTORED);
      this.#lastWrite = new RestoreDetector(header);
    }
  }

  /** The destination checks each transaction, but the deletions of one revision may take several. */
  async #checkProtections(deletions: readonly KeyValue[]): Promise<void> {
    const [first] = deletions;
    if (first === undefined || deletions.length <= this.#maxTxnOps) return;
    const store: Store = { client: this.#clusters.destination, call: (send) => send({}) };
    const keys = deletions.map(({ key }) => this.#destinationKey(key));
    await this.#clusters.advice.during(() =>
      checkDeletions(store, [keys], `the mirror stopped before revision ${first.modRevision}`),
    );
  }
}

function destinationFlags(flags: FlagValues, endpoint: string): FlagValues {
  const destFlagNames = ["cert", "key", "cacert", "user", "password"] as const;
  return flags.with(
    new Map<string, string | boolean | readonly string[]>([
      ...destFlagNames.map((name) => [name, flags.string(`dest-${name}`)] as const),
      ["endpoints", [endpoint]],
      ["insecure-transport", flags.bool("dest-insecure-transport")],
      ["insecure-skip-tls-verify", false],
      ["auth-jwt-token", ""],
      ["discovery-srv", ""],
    ]),
  );
}

async function run(
  context: CommandContext,
  destination: Client,
  advice: DestinationAdvice,
): Promise<Report | undefined> {
  const { flags, io, session } = context;
  const { client: source, call } = await session();
  if (flags.bool("no-dest-prefix") && flags.string("dest-prefix") !== "") {
    throw badArguments(
      "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one",
    );
  }
  const mirror = new Mirror({ source, destination, advice }, context);
  if (flags.bool("once")) {
    if (flags.changed("rev")) throw badArguments("--once and --rev are mutually exclusive");
    return retryOnCompaction(() => mirror.copyOnce(call));
  }
  using _timer = setInterval(() => io.out(`${mirror.total}\n`), REPORT_INTERVAL_MS);
  try {
    await mirror.checkForLoop();
    const rev = flags.number("rev");
    await mirror.follow(rev > 1 ? { startRevision: rev } : { after: await mirror.copy() });
    return undefined;
  } catch (error) {
    if (error instanceof CtlError) throw error;
    const isSourceRestored = error instanceof WatchCompactedError && error.isRestored;
    const cause = isSourceRestored ? new Explanation(SOURCE_RESTORED) : error;
    throw commandError(formatWatchError(error), { cause });
  }
}

export const makeMirror: Command = async (context) => {
  const { args, flags, io } = context;
  const [endpoint] = args.map(hideEndpointPasswords);
  if (endpoint === undefined || args.length !== 1) {
    throw badArguments("make-mirror takes one destination argument");
  }
  const prompt = "Destination Password: ";
  const target = destinationFlags(flags, endpoint);
  const advice = new DestinationAdvice(flags, target);
  return withDestination(target, io, prompt, (destination) =>
    run(context, destination, advice),
  ).catch((error: unknown) => {
    advice.selectFor(error);
    throw error;
  });
};
