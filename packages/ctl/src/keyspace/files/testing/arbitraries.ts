/** Bytes that are hard to represent as text. */
import * as fc from "fast-check";

const PARTS = [
  ...["\n", "\n", "\n", " ", " ", "\t", "\r", "\r\n", "a", "1", ".", "é", "😀", "\\", "\0"],
  ...[":", "#", "-", '"', "'", "~", "&", "*", "!", "|", ">", "%", "=", "<<", "{", "[", ",", "?"],
  ...["\ufeff", "\u0085", "\u00a0", "\u2028", "\uffff", "---", "...", "kvs:", "null", "yes"],
  "a text that is long enough to be folded in quotes",
];

export const edgeCaseText: fc.Arbitrary<string> = fc.oneof(
  fc.string({ unit: fc.constantFrom(...PARTS) }),
  fc.string({ unit: fc.constantFrom("\n", " ", "\t", "a", PARTS.at(-1)!) }),
  fc.string({ unit: "binary" }),
);

const jsonText = fc
  .tuple(
    fc.oneof(
      fc.jsonValue({ maxDepth: 2 }),
      fc.dictionary(edgeCaseText, edgeCaseText, { maxKeys: 2 }),
    ),
    fc.nat(1),
  )
  .map(([value, indent]) => JSON.stringify([value], undefined, indent));

export const edgeCaseBytes: fc.Arbitrary<Buffer> = fc.oneof(
  { weight: 4, arbitrary: edgeCaseText.map((text) => Buffer.from(text)) },
  jsonText.map((text) => Buffer.from(text)),
  fc
    .constantFrom('{"a":1.10,"a":-0,"b":1E5}', '[12345678901234567890,"\\u0041\\/"]')
    .map((text) => Buffer.from(text)),
  fc.uint8Array({ maxLength: 9 }).map((bytes) => Buffer.from(bytes)),
);
