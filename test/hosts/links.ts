/** Routes the traffic between hosts through packet-relay/main.ts. The operator and the applications stay on the bridge. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { constants, openSync } from "node:fs";
import { join } from "node:path";
import koffi from "koffi";
import { trackChild } from "../harness/cleanup.ts";
import type { LinkProfile, LinkProfiles } from "./link-profile.ts";
import type { Host } from "./network.ts";

const TUNSETIFF = 0x400454ca;
/** IFF_TUN and IFF_NO_PI, which make the device carry bare IP packets. */
const TUN_FLAGS = 0x1001;
const IFREQ = { bytes: 40, flagsOffset: 16 } as const;
/** Covers the hosts' addresses but not the operator's, and is more specific than the bridge's route. */
const HOSTS_SUBNET = "10.0.0.0/25";

function openTun(name: string): number {
  const fd = openSync("/dev/net/tun", constants.O_RDWR | constants.O_NONBLOCK);
  const request = Buffer.alloc(IFREQ.bytes);
  request.write(name);
  request.writeUInt16LE(TUN_FLAGS, IFREQ.flagsOffset);
  const ioctl = koffi.load(null).func("int ioctl(int, unsigned long, void *)");
  assert.equal(ioctl(fd, TUNSETIFF, request), 0, "cannot create a TUN device");
  return fd;
}

export class Links {
  readonly #hosts: readonly Host[];
  readonly #fds: readonly number[];
  #profiles: LinkProfiles = [];
  #relay: ChildProcess | undefined;

  private constructor(hosts: readonly Host[], fds: readonly number[]) {
    this.#hosts = hosts;
    this.#fds = fds;
  }

  /** `hosts` must be m1, m2 and so on. They cannot reach each other until `shape` is called. */
  static async create(hosts: readonly Host[]): Promise<Links> {
    const fds: number[] = [];
    for (const host of hosts) {
      fds.push(openTun("wan"));
      await host.takeDevice("wan");
      await host.shell(
        `ip link set wan addrgenmode none txqueuelen 10000; ip link set wan up; ip route add ${HOSTS_SUBNET} dev wan`,
      );
    }
    return new Links(hosts, fds);
  }

  /** Loses the packets in flight, but leaves the hosts connected while the new relay starts. */
  async shape(profiles: LinkProfiles, seed: number): Promise<void> {
    const program = join(import.meta.dirname, "packet-relay/main.ts");
    const args = [...process.execArgv, program, String(seed), JSON.stringify(profiles)];
    const relay = spawn(process.execPath, args, {
      stdio: ["ignore", "pipe", "inherit", ...this.#fds],
    });
    trackChild(relay);
    await once(relay.stdout!, "readable");
    assert.ok(relay.stdout!.read() !== null, "the packet relay did not start");
    this.#relay?.kill("SIGKILL");
    this.#relay = relay;
    this.#profiles = profiles;
  }

  between(a: Host, b: Host): LinkProfile {
    return this.#profiles[this.#hosts.indexOf(a)]![this.#hosts.indexOf(b)]!;
  }
}
