import type { TLSSocket } from "node:tls";
import type { ConnectTlsOptions } from "@kvorum/proto/tls";

/** The TLS options of an outgoing connection. */
export interface DialOptions extends ConnectTlsOptions {
  /** Call with a new connection when its handshake ends, so that it is closed if its certificate loses trust. */
  readonly onHandshake?: (socket: TLSSocket) => void;
}
