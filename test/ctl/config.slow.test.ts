/** Tests `kvorumctl config`: cluster-wide settings, at run time and across restarts. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { serverKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { listFindings } from "./doctor-helpers.ts";

const QUOTA = "quota-backend-bytes";
const FLAG_QUOTA_BYTES = 500_000;
const skip = serverKind() !== "kvorum" && "etcd has no cluster-wide settings";

/** Returns the number of `config list` RPCs that a member has served. */
async function countListCalls({ clientUrl }: Member): Promise<number> {
  const page = await (await fetch(`${clientUrl}/metrics`)).text();
  const calls = /^grpc_server_started_total\{.*"List".*"kvorumpb\.Settings".*\} (\d+)$/m;
  const [, count] = calls.exec(page) ?? [];
  assert.ok(count !== undefined);
  return Number(count);
}

interface ConfigList {
  readonly settings: readonly {
    readonly name: string;
    readonly cluster: string | null;
    readonly flags: Readonly<Record<string, string>>;
  }[];
}

describe("cluster settings", { skip }, () => {
  let cluster: Cluster;
  let ctl: Ctl;

  before(async () => {
    cluster = await Cluster.start({ size: 3, flags: { [QUOTA]: String(FLAG_QUOTA_BYTES) } });
    ctl = kvorumctl(cluster.endpoints);
  });
  after(() => cluster.dispose());

  /** Writes a value that by itself exceeds the quota set by the members' flags. */
  const put = async (member: Member) =>
    cluster.clientOf(member).put(member.name).value("x".repeat(FLAG_QUOTA_BYTES));
  const getQuota = async (member: Member): Promise<number> => {
    const [one] = await ctl
      .withEndpoints(member.endpoint)
      .json<[{ Status: { dbSizeQuota: number } }]>("endpoint", "status");
    return one.Status.dbSizeQuota;
  };
  const getQuotaSetting = async () => {
    const { settings } = await ctl.json<ConfigList>("config", "list");
    return settings.find(({ name }) => name === QUOTA);
  };

  test("raising the quota lets a full cluster accept writes without a restart", async () => {
    await assert.rejects(put(cluster.member(0)), /database space exceeded/);
    const output = await ctl.out("config", "set", QUOTA, "1GiB", "history-retention", "48h");
    assert.equal(
      output,
      `${QUOTA} is 1GiB for all members\nhistory-retention is 48h for all members\n`,
    );
    for (const member of cluster.members) {
      await waitFor(() => put(member), `${member.name} to accept a large value`);
    }
  });

  test("the setting survives a restart, overrides the flag, and passes doctor", async () => {
    const member = cluster.member(2);
    await member.stop();
    member.flags[QUOTA] = "600000";
    await member.start();
    assert.ok(member.hasLogged("cluster settings override this member's flags"));
    assert.equal(await getQuota(member), 2 ** 30);
    const flags = { m0: "500000", m1: "500000", m2: "600000" };
    assert.deepEqual(await getQuotaSetting(), { name: QUOTA, cluster: "1GiB", flags });
    const line = /^quota-backend-bytes +1GiB +cluster, not 500000 \(m0, m1\), 600000 \(m2\)$/m;
    assert.match(await ctl.out("config", "list"), line);
    assert.deepEqual(await listFindings(cluster.endpoints), []);
  });

  test("each member is queried once for its settings", async () => {
    const getCallCounts = async () => Promise.all(cluster.members.map(countListCalls));
    const before = await getCallCounts();
    await ctl.out("config", "list");
    assert.deepEqual(
      await getCallCounts(),
      before.map((count) => count + 1),
    );
  });

  test("an invalid value changes nothing and gets a one-line error", async () => {
    const args = ["config", "set", "max-txn-ops", "7", "quota-backend", "8GiB"];
    const { stdout, stderr, code } = await ctl.run(args);
    const expected = `Error: unknown cluster setting "quota-backend": did you mean ${QUOTA}?\n`;
    assert.deepEqual([stdout, stderr, code], ["", expected, 128]);
    const { settings } = await ctl.json<ConfigList>("config", "list");
    assert.equal(settings.find(({ name }) => name === "max-txn-ops")?.cluster, null);
  });

  test("once the setting is removed, each member uses its own flag", async () => {
    await ctl.out("config", "unset", QUOTA);
    const quotas = async () => Promise.all(cluster.members.map(getQuota));
    const isReverted = async () => (await quotas()).join() === "500000,500000,600000";
    await waitFor(isReverted, "the quotas to revert to the flag values");
    const line = /^quota-backend-bytes +500000 \(m0, m1\), 600000 \(m2\) +flags, which differ$/m;
    assert.match(await ctl.out("config", "list"), line);
  });

  test("with auth enabled, the root role is required", async () => {
    await ctl.out("user", "add", "root:pw");
    await ctl.out("user", "add", "ann:pw");
    await ctl.out("auth", "enable");
    const args = ["config", "set", "max-txn-ops", "7"];
    const rejected = await ctl.run([...args, "--user=ann:pw"]);
    assert.match(rejected.stderr, /permission denied/);
    await ctl.out(...args, "--user=root:pw");
  });
});
