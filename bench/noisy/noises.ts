/** The rows of the noisy-client benchmark. test/clients/go/cmd/noisy makes their requests. */

export interface Shape {
  /** Requests in flight. */
  readonly clients: number;
  readonly conns?: number | undefined;
  /** Operations or comparisons in a transaction. */
  readonly ranges?: number | undefined;
  /** Keys in each range of a transaction. */
  readonly rangeKeys?: number | undefined;
}

export interface Noise {
  readonly name: string;
  readonly shape: Shape;
  readonly describe: (shape: Shape) => string;
  /** True if every member must do the work in log order, so that the victim's requests have to wait for some of it. */
  readonly isAppliedInOrder?: boolean;
  /** True if it changes the store so much that the next row needs a new cluster. */
  readonly spoilsCluster?: boolean;
}

const formatRanges = ({ ranges, rangeKeys }: Shape, noun: string): string =>
  `${ranges} ${noun} × ${rangeKeys?.toLocaleString("en-US")} keys`;

/** Rows that leave the store as it is come first, so that they can share a cluster. */
export const NOISES: readonly Noise[] = [
  {
    name: "count",
    shape: { clients: 16 },
    describe: ({ clients }) => `count-only ranges of all keys, ${clients} at once`,
  },
  {
    name: "login",
    shape: { clients: 32 },
    describe: ({ clients }) => `logins, ${clients} at once`,
  },
  {
    name: "sorted",
    shape: { clients: 4 },
    describe: ({ clients }) => `all keys sorted by value, with a limit of 10, ${clients} at once`,
  },
  {
    name: "list",
    shape: { clients: 4 },
    describe: ({ clients }) => `lists of all keys, ${clients} at once`,
  },
  {
    name: "watch",
    shape: { clients: 4 },
    describe: ({ clients }) => `watches of all keys from the first revision, ${clients} at once`,
  },
  {
    name: "read-txn",
    shape: { clients: 1, ranges: 128, rangeKeys: 1500 },
    describe: (shape) => `read-only transactions of ${formatRanges(shape, "ranges")}`,
  },
  {
    name: "write-txn",
    shape: { clients: 1, ranges: 128, rangeKeys: 1500 },
    describe: (shape) =>
      `transactions of ${formatRanges(shape, "ranges")}, the last one replaced by a put`,
  },
  {
    name: "compare-txn",
    shape: { clients: 1, ranges: 128, rangeKeys: 10_000 },
    describe: (shape) => `puts guarded by ${formatRanges(shape, "range comparisons")}`,
    isAppliedInOrder: true,
  },
  {
    name: "put",
    shape: { clients: 500 },
    describe: ({ clients }) => `puts, ${clients} at once`,
    isAppliedInOrder: true,
    spoilsCluster: true,
  },
  {
    name: "grant",
    shape: { clients: 500 },
    describe: ({ clients }) => `lease grants, ${clients} at once`,
    isAppliedInOrder: true,
    spoilsCluster: true,
  },
  {
    name: "delete",
    shape: { clients: 1 },
    describe: () => "deleting all keys with `prev_kv`, and writing them again",
    isAppliedInOrder: true,
    spoilsCluster: true,
  },
];
