/** Drives npm's etcd3. test/real-clients/driver.ts describes the protocol. */
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Etcd3, type IKeyValue, type Lease, type Lock } from "etcd3";

const [url = "", pingSeconds, caFile] = process.argv.slice(2);
const client = new Etcd3({
  hosts: url,
  ...(caFile !== undefined && { credentials: { rootCertificate: readFileSync(caFile) } }),
  grpcOptions: {
    "grpc.keepalive_time_ms": Number(pingSeconds) * 1000,
    "grpc.keepalive_timeout_ms": 60_000,
    // grpc-js would send the IP address as the server name, which Node.js 26 rejects.
    "grpc.ssl_target_name_override": "localhost",
  },
});
let lease: Lease;
let leaseId: string;
let lock: Lock;

function format({ key, value, version, mod_revision }: IKeyValue): string {
  return [key, value, version, mod_revision].join(",");
}

async function watch(prefix: string, revision: string): Promise<void> {
  const watcher = client.watch().prefix(prefix).startRevision(revision).watcher();
  watcher.on("put", (kv) => console.log(`event PUT ${format(kv)}`));
  watcher.on("delete", (kv) => console.log(`event DELETE ${format(kv)}`));
  watcher.on("disconnected", (error) => console.log(`lost ${error.message}`));
  await new Promise((resolve, reject) => watcher.once("connected", resolve).on("error", reject));
}

async function txn(key: string, expected: string, pairs: readonly string[]): Promise<string> {
  const puts = pairs.flatMap((word, i) => (i % 2 ? client.put(pairs[i - 1]!).value(word) : []));
  const transaction = client.if(key, "Value", "==", expected).then(...puts);
  return String((await transaction.commit()).succeeded);
}

/** The result of a command is the string that it resolves to, if any. */
const COMMANDS: Record<
  string,
  (first: string, second: string, rest: string[]) => Promise<unknown>
> = {
  put: (key, value) => client.put(key).value(value).exec(),
  list: async (prefix) => (await client.getAll().prefix(prefix).exec()).kvs.map(format).join(" "),
  txn,
  delete: (prefix) => client.delete().prefix(prefix).exec(),
  watch,
  grant: async (ttl) => {
    lease = client.lease(Number(ttl), { autoKeepAlive: false });
    leaseId = await lease.grant();
  },
  attach: (key, value) => client.put(key).value(value).lease(leaseId).exec(),
  renew: async () => (await lease.keepaliveOnce()).TTL,
  revoke: () => lease.revoke(),
  lock: async (key) => (lock = await client.lock(key).ttl(600).acquire()),
  unlock: () => lock.release(),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [command = "", first = "", second = "", ...rest] = line.split(" ");
  await COMMANDS[command]!(first, second, rest).then(
    (result) => console.log(`ok ${typeof result === "string" ? result : ""}`),
    (error: unknown) => console.log(`error ${String(error)}`),
  );
}
client.close();
