/** Detects a complete ClientHello, the first message of a TLS client (RFC 8446, section 4.1.2). */

/** The content type of a TLS handshake record. */
export const HANDSHAKE_RECORD = 22;
/** Type, version, length. */
const RECORD_HEADER_BYTES = 5;
/** Type, length. */
const MESSAGE_HEADER_BYTES = 4;

/**
 * Reports whether `bytes`, the start of a connection, contain a complete ClientHello in one or more records.
 * Also returns true if they cannot be a ClientHello, since there is nothing to wait for.
 */
export function isHelloComplete(bytes: Buffer): boolean {
  const parts: Buffer[] = [];
  for (let at = 0; at < bytes.length; ) {
    if (bytes[at] !== HANDSHAKE_RECORD) return true;
    const start = at + RECORD_HEADER_BYTES;
    if (start > bytes.length) return false;
    at = start + bytes.readUInt16BE(start - 2);
    parts.push(bytes.subarray(start, at));
  }
  const message = Buffer.concat(parts);
  if (message.length < MESSAGE_HEADER_BYTES) return false;
  return message.length >= MESSAGE_HEADER_BYTES + message.readUIntBE(1, 3);
}
