import assert from "node:assert/strict";
import { connect } from "node:http2";
import { test } from "node:test";
import { Watch } from "@kvorum/proto";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";

test("a connection at its stream limit is reported until a stream closes", async (t) => {
  const cluster = await startCluster(t, { size: 1, flags: { "max-concurrent-streams": "8" } });
  const member = cluster.member(0);
  const hasFull = async (count: number): Promise<boolean> => {
    const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
    return metrics.includes(`\nkvorum_connections_at_stream_limit ${count}\n`);
  };
  const session = connect(member.clientUrl).on("error", () => undefined);
  t.after(() => session.destroy());
  const headers = {
    ":method": "POST",
    ":path": Watch.watch.path,
    "content-type": "application/grpc",
  };
  const streams = Array.from({ length: 8 }, () =>
    session.request(headers).on("error", () => undefined),
  );
  await member.waitForLog("reached its stream limit");
  assert.ok(await hasFull(1));
  const { stdout } = await kvorumctl(member.endpoint).run(["status"]);
  assert.match(stdout, /client connection \d+ is at its limit of 8 open streams/);
  streams[0]!.end();
  await waitFor(() => hasFull(0), "the half-closed stream to be released");
});
