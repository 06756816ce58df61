/** Sends the differential suite's random requests to the members of a mixed cluster, and compares their states. */
import assert from "node:assert/strict";
import { AuthenticateResponse, CompactionRequest, LeaseGrantResponse } from "@kvorum/proto";
import { disarm } from "../diff/generate/cluster.ts";
import { call } from "../diff/generate/kv.ts";
import { keyRange } from "../diff/generate/parts.ts";
import { generateSequence } from "../diff/generate/sequence.ts";
import { findMethod, methodPath } from "../diff/methods.ts";
import { Random } from "../diff/random.ts";
import { type CallStatus, RawChannel } from "../diff/raw-grpc.ts";
import { type CallStep, fieldsOf, formatStep, type Step } from "../diff/sequence.ts";
import type { Fields } from "../diff/value.ts";
import { decodeTree, encodeTree, type Tree } from "../diff/wire-tree.ts";
import type { Member } from "../harness/member.ts";
import { behaves, type EtcdVersion, type MixedCluster, withCluster } from "./mixed-cluster.ts";

const USERS = ["ann", "bob"];
const ROLES = ["some", "other"];
const UNAUTHENTICATED = 16;
const STABLE_SORT_MAX = 12;
const COMPARE_EVERY = 100;

interface Result extends CallStatus {
  readonly body: Buffer;
  readonly response: {
    readonly header?: { revision: number };
    readonly perm?: Tree[];
    readonly hash?: number;
  };
}

function toCalls(step: Step): readonly CallStep[] {
  if (step.do === "together") return step.steps;
  if (step.do === "repeat") return [step.step, step.step];
  return step.do === "call" ? [step] : [];
}

function authStep(random: Random): CallStep {
  const [name, role] = [random.pick(USERS), random.pick(ROLES)];
  return random.weighted<() => CallStep>([
    [
      6,
      () =>
        call("RoleGrantPermission", {
          name: role,
          perm: { ...keyRange(random), permType: random.pick([0, 1, 2, 2]) },
        }),
    ],
    [2, () => call("RoleRevokePermission", { role, ...keyRange(random) })],
    [3, () => call("UserGrantRole", { user: name, role })],
    [1, () => call("UserRevokeRole", { name, role })],
    [2, () => call("UserAdd", { name, password: name })],
    [1, () => call("UserChangePassword", { name, password: name })],
    [
      0.5,
      () => call("UserChangePassword", { name, hashedPassword: random.pick(["YQ", "YQ=", "*"]) }),
    ],
    [2, () => call("RoleAdd", { name: role })],
    [0.3, () => call("UserDelete", { name })],
    [0.3, () => call("RoleDelete", { role })],
    [1, () => call("AuthEnable", {})],
  ])();
}

class Requests {
  readonly sent: string[] = [];
  readonly #mixed: MixedCluster;
  readonly #version: EtcdVersion;
  readonly #random: Random;
  readonly #channels: Map<Member, RawChannel>;
  /** A token from one member is used on all. */
  readonly #tokens = new Map<string, string>();
  readonly #bindings = {
    revision: 1,
    compacted: 0,
    memberId: 99n,
    leases: [] as bigint[],
    added: [],
  };

  constructor(mixed: MixedCluster, version: EtcdVersion, random: Random) {
    this.#mixed = mixed;
    this.#version = version;
    this.#random = random;
    this.#channels = new Map(
      mixed.members.map((member) => [member, new RawChannel(member.endpoint)]),
    );
  }

  #encode({ path, request }: CallStep): Buffer {
    const fields = fieldsOf(request);
    return fields
      ? encodeTree(findMethod(path)!.requestType, fields, this.#bindings)
      : Buffer.from((request as Fields)["$bytes"] as string, "hex");
  }

  /** Once a member has finished a compaction to revision 0, HashKV returns that revision's hash in place of the latest. */
  #hidesLatestHash(step: CallStep): boolean {
    if (step.path !== methodPath("Compact") || !fieldsOf(step.request)) return false;
    return CompactionRequest.decode(this.#encode(step)).revision === 0;
  }

  async #exchange(member: Member, step: CallStep, token?: string): Promise<Result> {
    const { path } = step;
    const { responseType } = findMethod(path)!;
    let body: Buffer = Buffer.alloc(0);
    const stream = this.#channels
      .get(member)!
      .open(path, token === undefined ? {} : { token }, (message) => (body = message));
    stream.send(this.#encode(step));
    stream.halfClose();
    const timer = setTimeout(() => stream.cancel(), 15_000);
    const status = await stream.finished.finally(() => clearTimeout(timer));
    return { ...status, body, response: decodeTree(responseType, body) as Result["response"] };
  }

  /** Keeps roles small, because the order of their permissions in etcd depends on an unstable sort beyond that. */
  async changeAuth(user: string): Promise<void> {
    const step = authStep(this.#random);
    const { name: role } = step.request as Fields;
    if (step.path === methodPath("RoleGrantPermission")) {
      const { response } = await this.send(
        this.#mixed.members[0]!,
        call("RoleGet", { role: role! }),
        "root",
      );
      if ((response.perm?.length ?? 0) >= STABLE_SORT_MAX) return;
    }
    await this.sendToBoth(step, user);
  }

  /** Logs in as often as a client would. */
  async send(member: Member, step: CallStep, user: string | undefined): Promise<Result> {
    let result = await this.#exchange(member, step, this.#tokens.get(user!));
    if (
      user !== undefined &&
      (result.code === UNAUTHENTICATED || /user name is empty|auth store is old/.test(result.text))
    ) {
      const login = await this.#exchange(
        this.#random.pick(this.#mixed.members),
        call("Authenticate", { name: user, password: user }),
      );
      if (login.code === 0) this.#tokens.set(user, AuthenticateResponse.decode(login.body).token);
      else this.#tokens.delete(user);
      result = await this.#exchange(member, step, this.#tokens.get(user));
    }
    const { code, text, response } = result;
    this.sent.push(
      `${user} to ${this.#mixed.kindOf(member)}: ${formatStep(step).slice(0, 1500)} -> ${code} ${text}`,
    );
    this.#bindings.revision = Math.max(
      this.#bindings.revision,
      Number(response.header?.revision ?? 0),
    );
    if (code === 0 && step.path === methodPath("LeaseGrant")) {
      this.#bindings.leases.push(LeaseGrantResponse.decode(result.body).ID);
    }
    if (code === 0 && step.path === methodPath("Compact")) {
      this.#bindings.compacted = this.#bindings.revision - 3;
    }
    return result;
  }

  /** Sends the request to Kvorum, and then perhaps to etcd, unless etcd alone would crash or diverge on it. */
  async sendToBoth(step: CallStep, user: string | undefined): Promise<void> {
    if (this.#hidesLatestHash(step)) return;
    const mixed = this.#mixed;
    const pick = (kind: string): Member =>
      this.#random.pick(mixed.members.filter((member) => mixed.kindOf(member) === kind));
    const isRisky = ["Range", "RangeStream", "Txn", "Alarm"].map(methodPath).includes(step.path);
    if (!isRisky && this.#random.chance(0.5)) {
      return void (await this.send(pick("etcd"), step, user));
    }
    const { code, text } = await this.send(pick("kvorum"), step, user);
    const hasRange = /request_range|\$bytes/.test(JSON.stringify(step.request));
    const isUnsafe =
      /etcd cannot apply|unknown alarm|invalid sort option/.test(text) ||
      (code !== 0 && hasRange && !this.#version.startsWith("3.7")) ||
      (/space exceeded/.test(text) && !behaves(this.#version, "alarm"));
    if (!isRisky || isUnsafe) return;
    await this.compareHashes();
    await this.send(pick("etcd"), step, user);
  }

  /** Finds most differences at the request that causes them. A CORRUPT alarm fails the reads. */
  async compareHashes(): Promise<void> {
    const count = this.sent.length;
    const revisions = new Set();
    for (const member of this.#mixed.members) {
      const { code, response } = await this.send(member, call("Range", { key: "a" }), "root");
      if (code !== 0) continue;
      const { hash } = (await this.send(member, call("HashKV", {}), "root")).response;
      revisions.add(`${hash} at revision ${response.header!.revision}`);
    }
    this.sent.length = count;
    assert.equal(this.#mixed.running.length, this.#mixed.members.length, "a member has exited");
    assert.ok(revisions.size <= 1, `the members have hashes ${[...revisions].join(", ")}`);
  }

  /** Compares HashKV, and what it omits: leases, users, roles and alarms. */
  async compare(): Promise<void> {
    for (const step of toCalls(disarm())) await this.send(this.#mixed.members[0]!, step, "root");
    const count = this.sent.length;
    const states = [];
    for (const member of this.#mixed.members) {
      const read = async (name: string, request: Fields = {}) => {
        const { code, response } = await this.send(member, call(name, request), "root");
        return { ...response, header: undefined, code };
      };
      // A linearizable read lets the member catch up.
      const state: Record<string, unknown> = {
        keys: await read("Range", { key: "\0", range_end: "\0" }),
      };
      for (const name of ["AuthStatus", "HashKV", "Alarm"]) state[name] = await read(name);
      for (const name of USERS) state[name] = await read("UserGet", { name });
      for (const role of ROLES) state[role] = await read("RoleGet", { role });
      const { leases = [] } = (await read("LeaseLeases")) as { leases?: { ID: string }[] };
      delete (state["HashKV"] as Record<string, unknown>)["hash_revision"];
      states.push({ ...state, leases: leases.map(({ ID }) => String(ID)).sort() });
    }
    this.sent.length = count;
    for (const state of states.slice(1)) assert.deepEqual(state, states[0]);
    assert.equal(this.#mixed.running.length, states.length, "a member has exited");
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
  }
}

/** Even seeds enable auth, if Kvorum can vote beside the release with it. */
export function runRequests(
  version: EtcdVersion,
  seed: number,
  calls: number,
  log: (line: string) => void,
): Promise<void> {
  const sequence = generateSequence(seed, calls);
  const flags = { ...sequence.flags, "bcrypt-cost": "4" };
  return withCluster({ version, flags }, async (mixed) => {
    const random = new Random(seed);
    const hasAuth = seed % 2 === 0 && behaves(version, "auth");
    // These releases stop checking permissions under an alarm.
    const isAlarmUnsafe = hasAuth && version.startsWith("3.5") && !behaves(version, "alarm");
    const requests = new Requests(mixed, version, random);
    const asRoot = (step: CallStep) => requests.send(random.pick(mixed.members), step, "root");
    try {
      await mixed.adopt(mixed.members[0]!);
      const ids = await Promise.all(mixed.members.map((member) => mixed.idOf(member)));
      if (hasAuth) {
        await asRoot(call("UserAdd", { name: "root", password: "root" }));
        await asRoot(call("UserGrantRole", { user: "root", role: "root" }));
        await asRoot(call("AuthEnable", {}));
        for (let i = 0; i < 60; i++) await requests.changeAuth("root");
      }
      const steps = sequence.steps
        .flatMap(toCalls)
        .filter(({ path, request }) => findMethod(path) && !("$frames" in request))
        .filter(({ path }) => !isAlarmUnsafe || path !== methodPath("Alarm"));
      for (const [i, step] of steps.entries()) {
        const user = hasAuth
          ? random.weighted([
              [4, "root"],
              [3, "ann"],
              [2, "bob"],
              [0.3, undefined],
            ])
          : undefined;
        await requests.sendToBoth(step, user);
        await requests.compareHashes();
        if (hasAuth && random.chance(0.1)) {
          await requests.changeAuth(random.chance(0.9) ? "root" : "ann");
        }
        if (i % COMPARE_EVERY !== 0) continue;
        await requests.compare();
        // Only the leader accepts this.
        const move = call("MoveLeader", { targetID: { $big: String(random.pick(ids)) } });
        for (const member of mixed.members) await requests.send(member, move, "root");
      }
      await requests.compare();
      log(
        `${requests.sent.length} requests, of which ${requests.sent.filter((line) => line.endsWith("-> 0 ")).length} succeeded`,
      );
    } catch (error) {
      console.error(requests.sent.slice(-20).join("\n"));
      throw error;
    } finally {
      requests.close();
    }
  });
}
