import type { Env } from "../env/env.ts";
import { captureCallSite } from "../lib/call-site.ts";
import { TokenBucket } from "../rpc/http2/token-bucket.ts";
import type { HandshakeRejection } from "../rpc/tls.ts";
import { getSubjectAltNames } from "./certificate-names.ts";
import { failureReason } from "./handshake-failure.ts";

const BURST = 10;
const LINES_PER_SECOND = 1;

/** Logs rejected clients, with a rate limit. Each line reports how many rejections were suppressed before it. */
export class RejectionLog {
  readonly #message: string;
  readonly #env: Pick<Env, "clock" | "log">;
  readonly #rateLimiter = new TokenBucket(BURST, LINES_PER_SECOND);
  #suppressed = 0;

  constructor(message: string, env: Pick<Env, "clock" | "log">) {
    this.#message = message;
    this.#env = env;
  }

  add({ socket, address, reason }: HandshakeRejection): void {
    const error = failureReason(socket, reason);
    // Port scans and load balancer health checks connect and disconnect without a handshake.
    if (error === undefined) return;
    if (!this.#rateLimiter.take(this.#env.clock.monotonicMs())) {
      this.#suppressed += 1;
      return;
    }
    const certificate = socket.getPeerX509Certificate();
    const hosts = certificate && getSubjectAltNames(certificate);
    const fields = {
      "remote-addr": address,
      "server-name": socket.servername || "",
      ...(hosts && { "ip-addresses": hosts.addresses, "dns-names": hosts.dnsNames }),
      ...(this.#suppressed > 0 && { "rejected-before": this.#suppressed }),
      error,
    };
    this.#env.log.warn(this.#message, fields, captureCallSite(1));
    this.#suppressed = 0;
  }
}
