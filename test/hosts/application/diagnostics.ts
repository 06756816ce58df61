/** Checks the client's events on diagnostics_channel. A subscriber's error ends the process. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { subscribe } from "node:diagnostics_channel";
import { readFileSync } from "node:fs";
import type {
  AttemptMessage,
  CallMessage,
  CertificatesMessage,
  ConnectionMessage,
} from "@kvorum/client";
import { count } from "./messages.ts";

const readExpiry = (file: string): Date =>
  new Date(new X509Certificate(readFileSync(file)).validTo);

export class Diagnostics {
  readonly #calls = new Set<CallMessage>();
  readonly #connections = new Set<number>();
  readonly #certFile: string;
  #expiresAt: Date | undefined;

  constructor(certFile: string) {
    this.#certFile = certFile;
    this.#expiresAt = readExpiry(certFile);
    subscribe("tracing:kvorum:call:start", (call) => this.#calls.add(call as CallMessage));
    subscribe("tracing:kvorum:call:asyncEnd", (message) => {
      const call = message as CallMessage;
      assert.ok(this.#calls.delete(call), `${call.method} ended twice`);
      assert.ok(call.outcome, `${call.method} ended without an outcome`);
      count("traced calls");
    });
    subscribe("kvorum:attempt", (message) => {
      const { call } = message as AttemptMessage;
      assert.ok(this.#calls.has(call), `an attempt of ${call.method} ended after its call`);
    });
    subscribe("kvorum:connection", (message) => {
      const { id, state } = message as ConnectionMessage;
      const wasConnected = this.#connections.delete(id);
      assert.equal(
        wasConnected,
        state === "lost" || state === "closed",
        `a connection became ${state} out of order`,
      );
      if (state === "connected") this.#connections.add(id);
    });
    subscribe("kvorum:certificates", (message) => {
      const { error, expiresAt } = message as CertificatesMessage;
      this.#expiresAt = expiresAt;
      if (error === undefined) count("certificate reloads");
    });
  }

  checkCertificate(): void {
    assert.deepEqual(
      this.#expiresAt,
      readExpiry(this.#certFile),
      "the client has an old certificate",
    );
  }

  checkClosed(): void {
    const open = {
      calls: [...this.#calls].map(({ method }) => method),
      connections: [...this.#connections],
    };
    assert.deepEqual(open, { calls: [], connections: [] });
  }
}
