/** Plants the faults that a `CountingWriter` must find. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, startCluster } from "../client/connect.ts";
import { type CounterWrites, libraryWrites } from "./counter-writes.ts";
import { CountingWriter } from "./counting-writer.ts";

const UNKNOWN = new Error("the outcome is unknown");

type Fault = (send: () => Promise<unknown>) => Promise<unknown>;
const lostResponse: Fault = (send) => send().then(() => Promise.reject(UNKNOWN));

test("a counting writer accepts unknown outcomes, but no duplicate and no false failure", async (t) => {
  const client = connect(t, await startCluster(t, { size: 1 }));
  const writes = libraryWrites(client);
  let runs = 0;
  const plant = async (kind: keyof CounterWrites, fault: Fault): Promise<void> => {
    let calls = 0;
    const write = (operands: never): Promise<unknown> =>
      ++calls === 2 ? fault(() => writes[kind](operands)) : writes[kind](operands);
    const writer = new CountingWriter(`${runs++}/`, { ...writes, [kind]: write }, 0);
    await writer.waitForWrites(9);
    await writer.stop();
    await writer.verify(client);
  };
  for (const kind of ["put", "txn", "del"] as const) {
    await plant(kind, lostResponse);
    await plant(kind, () => Promise.reject(UNKNOWN));
    await assert.rejects(
      plant(kind, (send) => send().then(send)),
      /returned/,
    );
    const falseFailure: Fault = (send) => send().then(() => Promise.reject(new Error("refused")));
    await assert.rejects(plant(kind, falseFailure), /has version|item is wrong/);
    if (kind === "del") continue;
    await assert.rejects(
      plant(kind, (send) => send().then((first) => send().then(() => first))),
      /has version/,
    );
    await assert.rejects(
      plant(kind, (send) => send().then(() => lostResponse(send))),
      /has version/,
    );
  }
});
