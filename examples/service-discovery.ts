/** Registers this instance's address, and follows the addresses of all live instances. */
import { Group, toText } from "@kvorum/client";
import { instance, run, ttlSeconds } from "./setup.ts";

const address = process.env["ADDRESS"] ?? "127.0.0.1:8080";

await run(async (client, shutdown) => {
  const service = new Group(client, "services/web");

  // The instance registers again if its lease expires, and leaves at the end of this function.
  await using member = await service.join(instance, {
    value: address,
    ttlSeconds,
    signal: shutdown,
  });
  member.onChange((isMember) => console.log(`registered: ${isMember}`));

  for await (const { members } of service.watch({ signal: shutdown })) {
    const entries = members.map(({ name, value }) => [name, toText(value)]);
    console.log(`instances: ${JSON.stringify(Object.fromEntries(entries))}`);
  }
});
