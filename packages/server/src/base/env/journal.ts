/** Sends log lines to the systemd journal in its native protocol, with the fields that etcd sends. */
import { basename } from "node:path";
import type { LogLevel } from "./env.ts";
import type { WriteLog } from "./json-log.ts";
import { connectUnixDatagram, type SendDatagram } from "./unix-datagram.ts";

const SOCKET = "/run/systemd/journal/socket";

/** The priorities of syslog(3). */
const PRIORITIES: Readonly<Record<LogLevel, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  dpanic: 2,
  panic: 2,
  fatal: 2,
};

/** The length-prefixed form, in which a line break in the value cannot start another field. */
function encodeField(name: string, value: string): Buffer {
  const length = Buffer.alloc(8);
  length.writeBigUInt64LE(BigInt(Buffer.byteLength(value)));
  return Buffer.concat([Buffer.from(`${name}\n`), length, Buffer.from(`${value}\n`)]);
}

function connect(): SendDatagram {
  try {
    return connectUnixDatagram(SOCKET);
  } catch (cause) {
    throw new Error("can't find journal; run under systemd, or use --log-outputs=stderr", {
      cause,
    });
  }
}

/**
 * Throws if there is no journal. A line goes to `fallback` if it is too large for a datagram, or if the journal is
 * stopped or stalled, because waiting for it would stall the member.
 */
export function openJournal(fallback: (line: string) => void): WriteLog {
  const send = connect();
  const identifier = encodeField("SYSLOG_IDENTIFIER", basename(process.argv[1] ?? "kvorum"));
  return (line, level) => {
    const entry = Buffer.concat([
      encodeField("PRIORITY", String(PRIORITIES[level])),
      identifier,
      encodeField("MESSAGE", line.trimEnd()),
    ]);
    if (send(entry) !== "sent") fallback(line);
  };
}
