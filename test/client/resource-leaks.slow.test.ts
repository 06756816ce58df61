/** A long-running client holds no more sockets, timers and watchers after many member faults than after the first. */
import assert from "node:assert/strict";
import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, Socket } from "node:net";
import { test, type TestContext } from "node:test";
import { createClient } from "@kvorum/client";
import { FakeMember } from "../../packages/client/src/testing/fake-member.ts";
import { caseCount } from "../../packages/server/src/testing/cases.ts";
import { waitFor } from "../harness/wait-for.ts";

const FAULTS = ["reset", "kill", "freeze", "blackHole"] as const;
const WATCHES = 3;

/** Relays to a fake member. A black hole, unlike a freeze, never recovers the connections that it has affected. */
async function startRelay(t: TestContext) {
  const member = new FakeMember(1, new Set());
  const port = Number((await member.server.start()).endpoint.split(":")[1]);
  const links = new Map<Socket, Socket>();
  let fault: (typeof FAULTS)[number] | undefined;
  const apply = (far: Socket, near: Socket): void => {
    near.unpipe();
    far.unpipe();
    if (fault === undefined) near.pipe(far).pipe(near);
    else if (fault === "reset") near.resetAndDestroy();
    else if (fault === "kill") near.destroy();
    else if (fault === "blackHole" && links.delete(near.resume())) far.destroy();
  };
  const server = createServer((near) => {
    const far = connect(port, "127.0.0.1").on("error", () => undefined);
    links.set(near, far);
    near.on("error", () => undefined).on("close", () => links.delete(near) && far.destroy());
    apply(far, near);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    member.server.stop();
  });
  const setFault = (next: typeof fault): void => {
    fault = next;
    links.forEach(apply);
  };
  return {
    watchStreams: member.watchStreams,
    setFault,
    port: (server.address() as AddressInfo).port,
  };
}

/** Counts the pending timers that `owner` has started, including those that do not keep the process alive. */
function trackTimers(t: TestContext, owner: AsyncLocalStorage<boolean>): Set<number> {
  const timers = new Set<number>();
  const hook = createHook({
    init: (id, type) => void (type === "Timeout" && owner.getStore() && timers.add(id)),
    destroy: (id) => void timers.delete(id),
  }).enable();
  t.after(() => hook.disable());
  return timers;
}

test("member faults leave nothing behind in a client", async (t) => {
  const { watchStreams, setFault, port } = await startRelay(t);
  const inClient = new AsyncLocalStorage<boolean>();
  const timers = trackTimers(t, inClient);
  const dials = t.mock.method(Socket.prototype, "connect").mock;
  const client = inClient.run(true, () =>
    createClient({ endpoints: [`127.0.0.1:${port}`], probeIntervalMs: 100 }),
  );
  t.after(() => client.close());
  const read = (timeoutMs: number) => inClient.run(true, () => client.kv.get("k", { timeoutMs }));
  await inClient.run(true, async () => {
    const watch = async (): Promise<void> => {
      for await (const event of client.watch({ key: "k" }).events()) assert.ok(event);
    };
    for (let i = 0; i < WATCHES; i++) watch().catch(() => undefined);
    await client.session({ ttlSeconds: 3600 });
  });
  const count = () => ({
    sockets: dials.calls.filter(({ this: socket, arguments: args }) => {
      const [options] = (args as unknown[]).flat() as [{ port: number }];
      return options.port === port && !(socket as Socket).destroyed;
    }).length,
    timers: timers.size,
    watchers: watchStreams.size,
  });
  const isSettled = (timersMax: number): boolean => {
    const { sockets, watchers } = count();
    return sockets === 1 && watchers > 0 && watchers <= WATCHES && timers.size <= timersMax;
  };
  let timersMax = Infinity;
  for (let i = 0; i < caseCount(4, 100); i++) {
    setFault(FAULTS[i % FAULTS.length]);
    await assert.rejects(read(300));
    setFault(undefined);
    await waitFor(
      () =>
        read(2000).then(
          () => true,
          () => false,
        ),
      "the client to recover",
    );
    await waitFor(() => isSettled(timersMax), `fault ${i} to leave nothing behind`);
    if (i === 0) timersMax = timers.size;
  }
  t.diagnostic(JSON.stringify({ timersMax, last: count() }));
  client.close();
  await waitFor(() => Object.values(count()).every((n) => n === 0), "the client to release all");
});
