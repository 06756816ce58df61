/**
 * Servers that do the TLS and disk I/O of a request and nothing else: no HTTP/2, protobuf, Raft or index. This is
 * JavaScript, so that no loader adds to its CPU time. The first IPC message selects and configures the server.
 */
import { once } from "node:events";
import { constants, fsyncSync, openSync, readSync, writeSync, writev } from "node:fs";
import { createServer as createPlainServer } from "node:net";
import { connect, createServer } from "node:tls";
import { crc32c } from "node:zlib";

const LOG_BYTES = 64 * 1024 * 1024;
const SEND_BYTES = 256 * 1024;
const ACK_BYTES = 8;
const HEARTBEAT_BYTES = 32;
const HEARTBEAT_MS = 100;

/** Returns a function that appends with group commit to a preallocated file, and reports the total durable bytes. */
function openLog(path, onDurable) {
  const fd = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_DSYNC);
  writeSync(fd, Buffer.alloc(2 * LOG_BYTES));
  let queued = [];
  let durable = 0;
  let isWriting = false;
  const flush = () => {
    isWriting = queued.length > 0;
    if (!isWriting) return;
    writev(fd, queued, durable % LOG_BYTES, (error, count) => {
      if (error) throw error;
      durable += count;
      flush();
      onDurable(durable);
    });
    queued = [];
  };
  return (chunk) => {
    queued.push(chunk);
    if (!isWriting) flush();
  };
}

/** A connection carries puts, unless its ALPN protocol is this one: heartbeats between servers, or a client's reads. */
const ROUNDS = { ALPNProtocols: ["rounds"] };

function listen(tls, onPuts, onRounds) {
  return createServer({ ...tls, ...ROUNDS, requestCert: true, noDelay: true }, (socket) =>
    (socket.alpnProtocol ? onRounds : onPuts)(socket),
  );
}

function follower({ tls, path }) {
  const echo = (socket) => socket.on("data", (chunk) => socket.write(chunk));
  const replicate = (socket) => {
    const append = openLog(path, (durable) => {
      const ack = Buffer.allocUnsafe(ACK_BYTES);
      ack.writeDoubleLE(durable);
      socket.write(ack);
    });
    socket.on("data", append);
  };
  return listen(tls, replicate, echo);
}

/** Responds with one byte to every `requestBytes` received, once they are durable here and on one follower. */
function servePuts({ tls, path, ports, requestBytes }) {
  const waiting = [];
  let [received, local, remote] = [0, 0, 0];
  const respond = () => {
    const counts = new Map();
    while (waiting[0]?.end <= Math.min(local, remote)) {
      const { socket, count } = waiting.shift();
      counts.set(socket, (counts.get(socket) ?? 0) + count);
    }
    for (const [socket, count] of counts) socket.write(Buffer.alloc(count));
  };
  const append = openLog(path, (durable) => {
    local = durable;
    respond();
  });
  const peers = ports.map((port) =>
    connect({ ...tls, port, host: "127.0.0.1" })
      .setNoDelay()
      .on("data", (acks) => {
        remote = Math.max(remote, acks.readDoubleLE(acks.length - ACK_BYTES));
        respond();
      }),
  );
  return (socket) => {
    let partial = 0;
    socket.on("data", (chunk) => {
      for (const peer of peers) peer.write(chunk);
      append(chunk);
      received += chunk.length;
      const count = Math.floor((partial + chunk.length) / requestBytes);
      partial = (partial + chunk.length) % requestBytes;
      if (count > 0) waiting.push({ socket, count, end: received });
    });
  };
}

/** Sends heartbeats at the default interval. Echoes a client's data once a follower has confirmed a later heartbeat. */
function serveReads({ tls, ports }) {
  const waiting = [];
  let round = 0;
  const onAcks = (acks) => {
    const confirmed = acks.readDoubleLE(acks.length - HEARTBEAT_BYTES);
    while (waiting[0]?.round <= confirmed) waiting.shift().respond();
  };
  const peers = ports.map((port) =>
    connect({ ...tls, ...ROUNDS, port, host: "127.0.0.1" })
      .setNoDelay()
      .on("data", onAcks),
  );
  const sendHeartbeats = () => {
    const heartbeat = Buffer.allocUnsafe(HEARTBEAT_BYTES);
    heartbeat.writeDoubleLE(++round);
    for (const peer of peers) peer.write(heartbeat);
  };
  setInterval(sendHeartbeats, HEARTBEAT_MS);
  return (socket) =>
    socket.on("data", (chunk) => {
      sendHeartbeats();
      waiting.push({ round, respond: () => socket.write(chunk) });
    });
}

function leader(options) {
  return listen(options.tls, servePuts(options), serveReads(options));
}

/** Sends every record of a file to each connection, reading them one by one in scattered order and checksumming them. */
function list({ path, records, recordBytes }) {
  const fd = openSync(path, "w+");
  const perSend = Math.ceil(SEND_BYTES / recordBytes);
  const buffer = Buffer.alloc(perSend * recordBytes, 1);
  for (let record = 0; record < records; record += perSend) writeSync(fd, buffer);
  fsyncSync(fd);
  const send = (socket, first) => {
    if (first >= records) return void socket.end();
    for (let i = 0; i < perSend; i++) {
      const record = buffer.subarray(i * recordBytes, (i + 1) * recordBytes);
      readSync(fd, record, 0, recordBytes, (((first + i) * 7919) % records) * recordBytes);
      crc32c(record);
    }
    socket.write(buffer, () => send(socket, first + perSend));
  };
  return createPlainServer((socket) => send(socket, 0));
}

const [options] = await once(process, "message");
const server = { follower, leader, list }[options.role](options);
server.listen(0, "127.0.0.1", () => process.send(server.address().port));
