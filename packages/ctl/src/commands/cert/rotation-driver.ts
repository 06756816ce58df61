/** Repeats the `RotateCa` request until a step of the rotation is done. The cluster holds all the state. */
import { Certificates, type RotateCaRequest, type RotateCaResponse } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { commandError } from "../../ctl-error.ts";
import { pause, POLL_MS } from "../../io/pause.ts";
import { isConnectionErrorOrTimeout, summarizeError } from "../../session/error-summary.ts";
import { CERTIFICATES_UNSUPPORTED, type MemberPki } from "../shared/signers.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";
import type { RotationCaller } from "./rotation-caller.ts";

/** One request makes several rounds of calls to all members, which can exceed `--command-timeout`. */
const REQUEST_TIMEOUT_MS = 30_000;

export interface DriverOptions {
  readonly caller: RotationCaller;
  /** Stays the same throughout, because it may be the only member that has the new key. */
  readonly coordinator: MemberPki;
  /** 0 for no limit. */
  readonly timeoutMs: number;
  readonly report: (line: string) => void;
}

async function advance(
  { caller, coordinator: { endpoint } }: DriverOptions,
  request: RotateCaRequest,
  deadline: number,
): Promise<RotateCaResponse> {
  const { client, call } = caller.session;
  const extendedMs = Math.min(REQUEST_TIMEOUT_MS, deadline - performance.now());
  const response = await withUnsupportedMessage(
    call(({ timeoutMs = 0 }) =>
      client.call(Certificates.rotateCa, request, {
        endpoint,
        timeoutMs: Math.max(timeoutMs, extendedMs),
      }),
    ),
    CERTIFICATES_UNSUPPORTED,
  );
  // Without a cross-signature, this connection may be the last that the old CA file can verify.
  await caller.refreshCas(endpoint);
  return response;
}

/** Returns the last response. */
export async function driveRotation(
  options: DriverOptions,
  request: RotateCaRequest,
): Promise<RotateCaResponse> {
  const { coordinator, timeoutMs, report } = options;
  const deadline = timeoutMs === 0 ? Infinity : performance.now() + timeoutMs;
  let changed = false;
  let reported = "";
  for (;;) {
    let blockers: string;
    try {
      const response = await advance(options, request, deadline);
      changed ||= response.changed;
      if (response.waitingFor.length === 0) return { ...response, changed };
      blockers = response.waitingFor.map(({ name, reason }) => `${name} (${reason})`).join(", ");
    } catch (error) {
      if (!isConnectionErrorOrTimeout(error)) throw error;
      blockers = `${coordinator.name} (${summarizeError(error)})`;
    }
    if (performance.now() >= deadline) {
      const command = kvorumctl("cert rotate-ca", [], { finish: request.finish });
      const text = `timed out waiting for ${blockers}; repair or remove the member, then resume: ${command}`;
      throw commandError(text);
    }
    if (blockers !== reported) report(`Waiting for ${blockers}.`);
    reported = blockers;
    await pause(POLL_MS);
  }
}
