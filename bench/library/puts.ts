/**
 * `puts.ts CHECKOUT ENDPOINTS [CA CERT KEY]` puts through one client of the library. For each line `PUTS IN_FLIGHT`
 * of its standard input, it makes the puts and prints "done". An error ends the process.
 */
import { randomBytes, randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { importLibrary } from "./import-library.ts";

const KEY_SPACE = 100_000;
const KEY_BYTES = 16;
const VALUE = randomBytes(256);

const [checkout = "", list = "", ...files] = process.argv.slice(2);
const { createClient } = await importLibrary(checkout);
const [ca, cert, key] = files.map((file) => readFileSync(file));
const client = createClient({
  endpoints: list.split(","),
  ...(ca && cert && key && { tls: { ca, cert, key } }),
});

for await (const line of createInterface({ input: process.stdin })) {
  const [puts = 0, inFlight = 0] = line.split(" ").map(Number);
  let remaining = puts;
  const run = async (): Promise<void> => {
    while (remaining-- > 0) {
      await client.kv.put({
        key: String(randomInt(KEY_SPACE)).padStart(KEY_BYTES, "0"),
        value: VALUE,
      });
    }
  };
  await Promise.all(Array.from({ length: inFlight }, run));
  console.log("done");
}
client.close();
