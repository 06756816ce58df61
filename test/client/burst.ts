/** Makes many calls at once, and counts what they cost. */
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Client } from "@kvorum/client";
import type { Cluster } from "../harness/cluster.ts";
import { stopTrackingHandles } from "../harness/open-handles.ts";
import { connect, type Scope } from "./connect.ts";
import { startMutualTls } from "./mutual-tls.ts";

export const CALLS = 50_000;

/** Fails if a call fails or warns, or if the calls need many more streams than one each. */
export async function burst<T>(call: (index: number) => Promise<T>): Promise<T[]> {
  stopTrackingHandles();
  let streams = 0;
  const warnings: Error[] = [];
  const onStream = (): number => streams++;
  const onWarning = (warning: Error): void => void warnings.push(warning);
  subscribe("http2.client.stream.created", onStream);
  process.on("warning", onWarning);
  try {
    const results = await Promise.all(Array.from({ length: CALLS }, (_, index) => call(index)));
    assert.deepEqual(warnings, []);
    assert.ok(streams < 1.2 * CALLS, `${streams} streams`);
    return results;
  } finally {
    unsubscribe("http2.client.stream.created", onStream);
    process.off("warning", onWarning);
  }
}

/** Starts a member with mTLS and authentication. The client has the default timeout, which is none. */
export async function startSecured(scope: Scope): Promise<{ cluster: Cluster; client: Client }> {
  const { cluster, ca } = await startMutualTls(scope, { size: 1 });
  const tls = { ca: ca.cert, ...ca.issue({ commonName: "root" }) };
  return { cluster, client: connect(scope, cluster, { tls, commandTimeoutMs: undefined }) };
}
