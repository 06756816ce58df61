import type { Fields } from "./value.ts";

/**
 * A request, given as fields or as raw hex that a broken client might send: either the message bytes or all
 * frames of the call.
 */
export type Request = Fields | { readonly $bytes: string } | { readonly $frames: string };

/** Returns the request's fields, or undefined if it is raw bytes. */
export function fieldsOf(request: Request): Fields | undefined {
  return "$bytes" in request || "$frames" in request ? undefined : request;
}

/** A unary or server-streaming call. */
export interface CallStep {
  readonly do: "call";
  readonly path: string;
  readonly request: Request;
  readonly metadata?: Readonly<Record<string, string>>;
}

/** Opens a client-streaming call under a name that later steps refer to. */
export interface OpenStep {
  readonly do: "open";
  readonly stream: string;
  readonly path: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

export interface SendStep {
  readonly do: "send";
  readonly stream: string;
  readonly request: Request;
  /** Half-closes the stream after this request. */
  readonly isLast?: true;
}

/** Half-closes a stream, cancels it, or waits until the server closes it. */
export interface CloseStep {
  readonly do: "halfClose" | "cancel" | "untilEnded";
  readonly stream: string;
}

/** Kills the server with SIGKILL and restarts it. All streams are dropped. */
export interface RestartStep {
  readonly do: "restart";
}

/** Steps that must stay together, such as granting a short lease and revoking it. */
export interface GroupStep {
  readonly do: "together";
  readonly steps: readonly CallStep[];
}

export interface RepeatStep {
  readonly do: "repeat";
  readonly times: number;
  readonly step: CallStep;
}

export type Step =
  CallStep | RepeatStep | OpenStep | SendStep | CloseStep | RestartStep | GroupStep;

/** Steps that affect streams, or the whole server. */
export type StreamStep = OpenStep | SendStep | CloseStep | RestartStep;

export interface Sequence {
  readonly seed: number;
  /** Flags for both servers, in addition to the harness defaults. */
  readonly flags: Readonly<Record<string, string>>;
  readonly steps: readonly Step[];
}

function formatMetadata(metadata: Readonly<Record<string, string>> | undefined): string {
  return metadata === undefined ? "" : `  with ${JSON.stringify(metadata)}`;
}

/** Formats a step as a script line. */
export function formatStep(step: Step): string {
  switch (step.do) {
    case "call":
      return `${step.path} ${JSON.stringify(step.request)}${formatMetadata(step.metadata)}`;
    case "open":
      return `${step.stream} = open ${step.path}${formatMetadata(step.metadata)}`;
    case "send":
      return `${step.stream} <- ${JSON.stringify(step.request)}${step.isLast ? ", then half-close" : ""}`;
    case "halfClose":
    case "cancel":
    case "untilEnded":
      return `${step.do} ${step.stream}`;
    case "restart":
      return "kill -9 and restart";
    case "repeat":
      return `${step.times} times: ${formatStep(step.step)}`;
    case "together":
      return `together:\n${step.steps.map((step) => `       ${formatStep(step)}`).join("\n")}`;
  }
}

/** Returns the number of requests that the steps send. */
export function callCount(steps: readonly Step[]): number {
  let count = 0;
  for (const step of steps) {
    if (step.do === "together") count += step.steps.length;
    else count += step.do === "repeat" ? step.times : 1;
  }
  return count;
}
