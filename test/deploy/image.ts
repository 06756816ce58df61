/** Tests a single container, started as `docker run` would start it. */
import assert from "node:assert/strict";
import { expectOutput, waitUntilHealthy } from "./compose.ts";
import { ContainerHost, type Image, newVolume } from "./containers.ts";

/**
 * Starts a member with the image's default flags, on the optional engine. It must serve, stop cleanly, and retain its
 * data across a restart.
 */
export async function checkImage(image: Image): Promise<void> {
  const host = await ContainerHost.start(image);
  try {
    const [mountPath = ""] = image.settings.volumes;
    const volumes = { [mountPath]: newVolume(image.settings.user) };
    const first = host.run({ name: "kvorum", volumes, env: { ETCD_STORAGE_ENGINE: "rocksdb" } });
    await waitUntilHealthy(first, image);
    await expectOutput(first, ["kvorumctl", "put", "greeting", "hello"], "OK\n");
    assert.equal(await first.stop(), 0, first.log());
    const second = host.run({ name: "kvorum", volumes });
    await waitUntilHealthy(second, image);
    await expectOutput(second, ["kvorumctl", "get", "greeting"], "greeting\nhello\n");
    assert.match((await second.exec(["kvorumctl", "status"])).stdout, / rocksdb$/m);
    assert.equal(await host.httpStatus(`http://${second.address}:2379/version`, 5_000), 200);
  } finally {
    host.kill();
  }
}
