import type { TlsCertificates } from "./verify-host.ts";

export const PEM_FIELDS = ["ca", "cert", "key"] as const;
export type PemField = (typeof PEM_FIELDS)[number];
export type Certificates = Partial<Record<PemField, Buffer>>;

function toBuffer(value: unknown, field: PemField): Buffer {
  if (typeof value === "string" || ArrayBuffer.isView(value)) return Buffer.from(value as string);
  throw new TypeError(`tls.${field} must be PEM in a string or a Buffer`);
}

/** Returns copies of the fields that are set. */
export function toCertificates(input: TlsCertificates): Certificates {
  const fields = PEM_FIELDS.filter((field) => input[field]);
  return Object.fromEntries(fields.map((field) => [field, toBuffer(input[field], field)]));
}
