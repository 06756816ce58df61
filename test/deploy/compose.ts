/** Runs the services of deploy/compose.yaml without Docker. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { waitFor } from "../harness/wait-for.ts";
import { type Container, ContainerHost, type Image, newVolume } from "./containers.ts";
import { deployDir } from "./dockerfile.ts";

interface Service {
  readonly image: string;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly volumes: readonly string[];
  readonly ports: readonly string[];
}

export const composeFile = join(deployDir, "compose.yaml");

export function readServices(): Map<string, Service> {
  const text = readFileSync(composeFile, "utf8");
  const file = parse(text, { merge: true }) as { services: Record<string, Service> };
  return new Map(Object.entries(file.services));
}

/**
 * Starts three members. They must form a cluster, pass the image's health check, and reconnect to a restarted member.
 */
export async function checkCompose(image: Image): Promise<void> {
  const host = await ContainerHost.start(image);
  try {
    const run = (
      name: string,
      { entrypoint, command, environment, volumes }: Service,
      dirs: string[],
    ) =>
      host.run({
        name,
        entrypoint,
        command,
        env: environment,
        volumes: Object.fromEntries(
          volumes.map((volume, index) => [volume.split(":")[1]!, dirs[index]!]),
        ),
      });
    const members = [...readServices()].map(([name, service]) => {
      const dirs = service.volumes.map(() => newVolume(image.settings.user));
      return { name, service, dirs, container: run(name, service, dirs) };
    });
    const containers = members.map(({ container }) => container);
    await Promise.all(containers.map((container) => waitUntilHealthy(container, image)));
    const [first, second] = members as [(typeof members)[0], (typeof members)[0]];
    await expectOutput(first.container, ["kvorumctl", "put", "a", "1"], "OK\n");
    assert.equal(await second.container.stop(), 0, second.container.log());
    const restarted = run(second.name, second.service, second.dirs);
    await waitUntilHealthy(restarted, image);
    await expectOutput(restarted, ["kvorumctl", "get", "a"], "a\n1\n");
    const healthCommand = ["kvorumctl", "endpoint", "health", "--cluster"];
    const health = await restarted.exec(healthCommand);
    assert.equal(health.code, 0, health.stderr);
  } finally {
    host.kill();
  }
}

export async function waitUntilHealthy(container: Container, { settings }: Image): Promise<void> {
  await waitFor(
    async () => (await container.exec(settings.healthcheck)).code === 0,
    `${container.name} to be healthy`,
    { timeoutMs: 60_000, intervalMs: 200 },
  ).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${container.log().slice(-4000)}`);
  });
}

export async function expectOutput(
  container: Container,
  command: readonly string[],
  output: string,
): Promise<void> {
  const { stdout, stderr } = await container.exec(command);
  assert.equal(stdout, output, stderr);
}
