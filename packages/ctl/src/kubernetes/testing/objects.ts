/** Encodes objects as kube-apiserver stores them, with field numbers that do not come from the generated table. */

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.from([...bytes, Number(rest)]);
}

export const int = (number: number, value: number | bigint): Buffer =>
  Buffer.concat([varint(BigInt(number * 8)), varint(BigInt(value))]);

/** A string, bytes, or a message with the given fields. */
export function field(number: number, ...parts: readonly (string | Buffer)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([varint(BigInt(number * 8 + 2)), varint(BigInt(body.length)), body]);
}

export const entry = (number: number, key: string, value: string | Buffer): Buffer =>
  field(number, field(1, key), field(2, value));

export function stored(apiVersion: string, kind: string, ...fields: readonly Buffer[]): Buffer {
  const type = field(1, field(1, apiVersion), field(2, kind));
  return Buffer.concat([Buffer.from("k8s\0"), type, field(2, ...fields), field(3), field(4)]);
}

export const metadata = (name: string, ...fields: readonly Buffer[]): Buffer =>
  field(1, field(1, name), field(2), field(3, "default"), ...fields);

export const managedBy = (manager: string): Buffer =>
  field(17, field(1, manager), field(7, field(1, '{"f:spec":{}}')));

export const deployment = (replicas: number, manager = "kubectl"): Buffer =>
  stored("apps/v1", "Deployment", metadata("web", managedBy(manager)), field(2, int(1, replicas)));

export const LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

export function secret(password: string): Buffer {
  const applied = entry(12, LAST_APPLIED, JSON.stringify({ stringData: { password } }));
  const data = [entry(2, "password", password), entry(2, "user", "administrator")];
  return stored("v1", "Secret", metadata("db", applied), ...data, field(3, "Opaque"));
}
