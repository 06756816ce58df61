/** Tests a single container, started as `docker run` would start it. */
import assert from "node:assert/strict";
import { expectOutput, healthy } from "./compose.ts";
import { ContainerHost, type Image, newVolume } from "./containers.ts";

/**
 * Starts a member with the image's default flags. It must serve, stop cleanly, and retain its data across a
 * restart.
 */
export async function checkImage(image: Image): Promise<void> {
  const host = await ContainerHost.start(image);
  try {
    const [place = ""] = image.settings.volumes;
    const volumes = { [place]: newVolume(image.settings.user) };
    const first = host.run({ name: "kvorum", volumes });
    await healthy(first, image);
    await expectOutput(first, ["kvorumctl", "put", "greeting", "hello"], "OK\n");
    assert.equal(await first.stop(), 0, first.log());
    const second = host.run({ name: "kvorum", volumes });
    await healthy(second, image);
    await expectOutput(second, ["kvorumctl", "get", "greeting"], "greeting\nhello\n");
    assert.equal(await host.statusOf(`http://${second.address}:2379/version`, 5_000), 200);
  } finally {
    host.end();
  }
}
