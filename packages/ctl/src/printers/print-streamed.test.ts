import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryIo } from "../testing/memory-io.ts";
import { Output } from "./output.ts";
import { loadPlainPrinter } from "./plain/plain-printer.ts";
import { printStreamed } from "./print-streamed.ts";

const ITEMS = [{ key: "a" }, { key: "b\u202e", after: "x\n\n" }, { key: "c", after: " \n" }];

for (const format of ["json", "yaml"] as const) {
  test(`streamed ${format} output matches the regular printer`, async () => {
    for (const batches of [[], [[]], [ITEMS], [[], ITEMS.slice(0, 2), [], ITEMS.slice(2)]]) {
      const head = { dryRun: true, created: 3 };
      const io = new MemoryIo([]);
      const list = {
        head,
        name: "changes",
        batches: (async function* () {
          yield* batches;
        })(),
      };
      await printStreamed(io, format, list);
      const output = new Output();
      const json = () => ({ ...head, changes: batches.flat() });
      (await loadPlainPrinter(format)).print({ kind: "listing", lines: () => [], json }, output);
      assert.equal(io.stdout, output.stdout.toString());
    }
  });
}
