/** An attacker and a well-behaved client on the same server. */
import assert from "node:assert/strict";
import { nodeClock } from "../../../base/env/node-env.ts";
import { Http2Code } from "../http2/error-codes.ts";
import { Flag, FrameType } from "../http2/frames.ts";
import type { RpcServerOptions } from "../server.ts";
import { type MethodRegistration, unary } from "../service.ts";
import { type HeldSocket, heldSocketPair } from "./held-socket.ts";
import { ManualClock } from "../../../base/env/testing/manual-clock.ts";
import { GRPC_HEADERS, RawClient } from "./raw-client.ts";
import { startToyServer, Toy, type ToyServer } from "./toy-service.ts";

export interface Attack {
  readonly toy: ToyServer;
  readonly attacker: RawClient;
  readonly clock: ManualClock;
  /** Fails if the well-behaved client is not served. */
  readonly checkBystander: () => Promise<void>;
}

const echo = unary(Toy.echo, (request) => request);

async function startBystander(toy: ToyServer): Promise<[RawClient, () => Promise<void>]> {
  const client = await RawClient.open(toy.port);
  let nextId = 1;
  const check = async (): Promise<void> => {
    const id = nextId;
    nextId += 2;
    client.call(id, "still here", { ...GRPC_HEADERS, ":path": "/toy.Toy/Nope" });
    assert.equal((await client.waitForTrailers(id))["grpc-status"], "12");
  };
  await check();
  return [client, check];
}

/** Longer than any test needs. A stuck test fails after this time instead of hanging. */
const TIMEOUT_MS = 20_000;

function withTimeout<T>(work: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const text = "the test timed out";
  const timer = nodeClock.setTimer(TIMEOUT_MS, () => reject(new Error(text)));
  return Promise.race([work, promise]).finally(() => timer.cancel());
}

/**
 * Runs an attack alongside a well-behaved client, which must be served before and after it. Afterwards the
 * server must retain no memory for either, except `hungBytes` for requests whose handlers never return.
 */
export async function attack(
  body: (attack: Attack) => Promise<void>,
  methods: readonly MethodRegistration[] = [echo],
  options: Partial<RpcServerOptions> & { readonly hungBytes?: number } = {},
): Promise<void> {
  const clock = new ManualClock();
  const toy = await startToyServer(methods, { clock, concurrentStreamsMax: 100_000, ...options });
  const [bystander, checkBystander] = await startBystander(toy);
  const attacker = await RawClient.open(toy.port);
  await attacker.waitForFrame(
    ({ type, flags }) => type === FrameType.SETTINGS && flags === Flag.ACK,
  );
  try {
    await withTimeout(body({ toy, attacker, clock, checkBystander }));
    await withTimeout(checkBystander());
  } finally {
    await Promise.all([attacker.close(), bystander.close()]);
    const closed = toy.close();
    clock.advance(10_000);
    await closed;
  }
  await callsEnded(toy);
  await nextIteration();
  assert.equal(
    toy.server.retainedBytes,
    options.hungBytes ?? 0,
    "memory is still retained after all clients disconnected",
  );
}

/** Simulates a client that does not read: writes on the server's end of the connection block. Returns both ends. */
export function openNonReadingClient(toy: ToyServer): [RawClient, HeldSocket] {
  const [clientSocket, serverSocket] = heldSocketPair();
  serverSocket.isHeld = true;
  toy.server.accept(serverSocket.asSocket());
  return [RawClient.handshake(clientSocket.asSocket()), serverSocket];
}

export const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A closed connection ends its calls in slices. */
export async function callsEnded({ server }: ToyServer): Promise<void> {
  for (let left = 1000; left > 0 && server.openCalls > 0; left--) await nextIteration();
  assert.equal(server.openCalls, 0);
}

/** Sends chunks until the server closes the connection. */
export async function flood(
  attacker: RawClient,
  chunk: (iteration: number) => Uint8Array,
  count = 2000,
): Promise<void> {
  let isClosed = false;
  void attacker.closed.then(() => {
    isClosed = true;
  });
  for (let iteration = 0; iteration < count && !isClosed; iteration += 20) {
    attacker.write(
      Buffer.concat(Array.from({ length: 20 }, (_, index) => chunk(iteration + index))),
    );
    await nextIteration();
  }
}

export async function assertEnhanceYourCalm(attacker: RawClient, text: RegExp): Promise<void> {
  const goaway = await attacker.waitForGoaway();
  assert.equal(goaway.code, Http2Code.ENHANCE_YOUR_CALM);
  assert.match(goaway.text, text);
}
