import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { createNodeEnv } from "../../base/env/node-env.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import type { Decryptor } from "../../base/age/cipher.ts";
import { type DecodedFrame, FrameDecoder, FrameEncoder, type LogBatch } from "./log-frame.ts";
import { at, batchOf, createTestKey, FIRST_ID } from "./testing/test-archive.ts";

const { random } = createNodeEnv({ logLevel: "error" });

async function decode(object: Buffer, decoder = new FrameDecoder()): Promise<DecodedFrame[]> {
  const frames: DecodedFrame[] = [];
  for await (const frame of decoder.decode("a.log", object)) frames.push(frame);
  return frames;
}

/** A null stands for an entry that is omitted from the archive. */
const anyBatch = fc
  .tuple(
    fc.integer({ min: 1, max: 2 ** 40 }),
    fc.array(fc.option(fc.uint8Array({ maxLength: 300, size: "max" })), { minLength: 1 }),
  )
  .map(([first, requests]): LogBatch => {
    const entries = requests.flatMap((data, offset) =>
      data === null ? [] : { index: first + offset, data: Buffer.from(data) },
    );
    return { first, ...at(first + requests.length - 1), entries };
  });

for (const isEncrypted of [false, true]) {
  test(`concatenated ${isEncrypted ? "encrypted" : "plain"} frames decode to their batches`, async () => {
    const key = isEncrypted ? await createTestKey() : undefined;
    const encoder = new FrameEncoder(random, key?.encryptor);
    const decoder = new FrameDecoder(key?.decryptor);
    const property = fc.property(fc.array(anyBatch, { maxLength: 4 }), async (batches) => {
      const frames: Buffer[] = [];
      for (const batch of batches) frames.push(await encoder.encode(FIRST_ID, batch));
      assert.deepEqual(
        await decode(Buffer.concat(frames), decoder),
        batches.map((batch) => ({ ...batch, timeline: FIRST_ID, release: KVORUM_VERSION })),
      );
    });
    await fc.assert(property, { seed: 1, numRuns: 30 });
  });
}

test("an encrypted frame hides its entries, and needs the matching identity", async () => {
  const [key, other] = [await createTestKey(), await createTestKey()];
  const batch = batchOf(1, 3, "known value");
  const frame = await new FrameEncoder(random, key.encryptor).encode(FIRST_ID, batch);
  assert.ok((await new FrameEncoder(random).encode(FIRST_ID, batch)).includes("known value"));
  assert.ok(!frame.includes("known value"));
  await assert.rejects(decode(frame), { name: "IdentityError", message: /needs --identity/ });
  await assert.rejects(decode(frame, new FrameDecoder(other.decryptor)), {
    name: "IdentityError",
    message: /no identity in the --identity file matches/,
  });
});

test("an encrypted frame with a changed header or payload fails to decrypt", async () => {
  const { encryptor, decryptor } = await createTestKey();
  const frame = await new FrameEncoder(random, encryptor).encode(FIRST_ID, batchOf(1, 3));
  for (const offset of [frame.indexOf(FIRST_ID), frame.length - 20, frame.length - 1]) {
    const changed = Buffer.from(frame);
    changed[offset]! ^= 2;
    await assert.rejects(decode(changed, new FrameDecoder(decryptor)), /a\.log is corrupt/);
  }
});

test("each archiver's data key is decrypted once", async () => {
  const key = await createTestKey();
  let calls = 0;
  const decryptor: Decryptor = {
    ...key.decryptor,
    decrypt: (data) => {
      calls++;
      return key.decryptor.decrypt(data);
    },
  };
  const frames: Buffer[] = [];
  for (const first of [1, 4]) {
    const encoder = new FrameEncoder(random, key.encryptor);
    for (const index of [first, first + 1, first + 2]) {
      frames.push(await encoder.encode(FIRST_ID, batchOf(index, index)));
    }
  }
  assert.equal((await decode(Buffer.concat(frames), new FrameDecoder(decryptor))).length, 6);
  assert.equal(calls, 2);
});

test("a frame of a newer format is refused", async () => {
  const frame = await new FrameEncoder(random).encode(FIRST_ID, batchOf(1, 1));
  frame.write("KVL2");
  await assert.rejects(decode(frame), /a\.log has an unknown format; use a newer kvorumctl/);
});
