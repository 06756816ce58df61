/**
 * A program that carries IP packets between the hosts' TUN devices, with the delay, bandwidth, jitter and loss of each
 * link. It needs no netem, and unlike a TCP relay it keeps source addresses, resets and congestion control intact.
 *
 * Its arguments are a seed and the `LinkProfiles` as JSON. It inherits the device of host N as descriptor N + 2.
 */
import { writeSync } from "node:fs";
import koffi from "koffi";
import { Random } from "../../diff/random.ts";
import type { LinkProfile, LinkProfiles } from "../link-profile.ts";

const FIRST_FD = 3;
const PACKET_BYTES_MAX = 2048;
const PACKETS_PER_TURN = 64;
/** A link drops the packets that would wait longer than this, or than half its round trip, for their turn. */
const BUFFER_MS_MIN = 50;
const IDLE_MS = 500;
const POLLIN = 1;
/** The offset of the last byte of an IPv4 destination. Host N has the address 10.0.0.N or 10.0.0.10N. */
const HOST_OFFSET = 19;

const libc = koffi.load(null);
const read = libc.func("long read(int, void *, size_t)");
const write = libc.func("long write(int, void *, size_t)");
const ppoll = libc.func("int ppoll(void *, unsigned long, void *, void *)");

const random = new Random(Number(process.argv[2]));
const profiles = JSON.parse(process.argv[3]!) as LinkProfiles;

/** One direction of a link. */
class Wire {
  readonly #profile: LinkProfile;
  readonly #fd: number;
  readonly #queue: { readonly dueMs: number; readonly packet: Buffer }[] = [];
  #freeAtMs = 0;

  constructor(profile: LinkProfile, fd: number) {
    this.#profile = profile;
    this.#fd = fd;
  }

  send(packet: Buffer, nowMs: number): void {
    const { roundTripMs, mbits, jitterMs, loss } = this.#profile;
    const isFull = this.#freeAtMs - nowMs > Math.max(BUFFER_MS_MIN, roundTripMs / 2);
    if (isFull || random.chance(loss)) return;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + (packet.length * 8) / (mbits * 1000);
    const dueMs = this.#freeAtMs + roundTripMs / 2 + jitterMs * random.next();
    this.#queue.push({ dueMs, packet: Buffer.from(packet) });
  }

  /** Returns when the next packet is due. */
  deliver(nowMs: number): number {
    while ((this.#queue[0]?.dueMs ?? Infinity) <= nowMs) {
      const { packet } = this.#queue.shift()!;
      write(this.#fd, packet, packet.length);
    }
    return this.#queue[0]?.dueMs ?? Infinity;
  }
}

const wires = profiles.map((row) => row.map((profile, to) => new Wire(profile, FIRST_FD + to)));
const allWires = wires.flat();
/** An array of `struct pollfd`, in which the two shorts `events` and `revents` share an element. */
const polled = Int32Array.from(profiles.flatMap((_, host) => [FIRST_FD + host, POLLIN]));
const timeout = new BigInt64Array(2);
const buffer = Buffer.alloc(PACKET_BYTES_MAX);

function receive(host: number): void {
  for (let count = 0; count < PACKETS_PER_TURN; count++) {
    const length = Number(read(FIRST_FD + host, buffer, buffer.length));
    if (length <= 0) return;
    if (buffer[0]! >> 4 !== 4) continue;
    const wire = wires[host]![(buffer[HOST_OFFSET]! % 100) - 1];
    wire?.send(buffer.subarray(0, length), performance.now());
  }
}

writeSync(process.stdout.fd, "ready\n");
for (;;) {
  const nowMs = performance.now();
  const nextMs = allWires.reduce((ms, wire) => Math.min(ms, wire.deliver(nowMs)), nowMs + IDLE_MS);
  timeout[1] = BigInt(Math.ceil(Math.max(0, nextMs - performance.now()) * 1e6));
  ppoll(polled, profiles.length, timeout, null);
  for (const host of profiles.keys()) if (polled[2 * host + 1]! >> 16 !== 0) receive(host);
}
