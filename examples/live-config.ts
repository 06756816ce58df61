/** Keeps the settings under config/ in memory, where they stay readable during an outage. */
import { once } from "node:events";
import { toText } from "@kvorum/client";
import { run } from "./setup.ts";

await run(async (client, shutdown) => {
  using config = await client.cache("config/", { signal: shutdown });

  const print = (): void => {
    const entries = config.values().map(({ key, value }) => [toText(key), toText(value)]);
    console.log(`settings: ${JSON.stringify(Object.fromEntries(entries))}`);
  };
  print();
  // A transaction is one change, so the listener never sees half of it.
  config.onChange(print);
  config.onStale((isStale) => console.log(`stale: ${isStale}`));

  await once(shutdown, "abort");
});
