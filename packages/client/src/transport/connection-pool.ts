/** The connections of a client, and the wait for one that is usable. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { type EndpointFailure, UnreachableError } from "../diagnostics/errors.ts";
import { type Endpoint, parseEndpoint } from "../net/endpoint.ts";
import { type CallScope, Canceler } from "./call-scope.ts";
import { Connection } from "./connection.ts";
import { type DialerModule, loadDialer } from "./load-dialer.ts";
import type { Rotation, TransportOptions } from "./options.ts";
import { OrderedQueue } from "./ordered-queue.ts";

/** A choice also depends on the time, so it is repeated at this interval. */
const POLL_MS = 50;
/** Further calls wait in line, because repeating their choices would leave the event loop no time to connect. */
const POLLERS_MAX = 500;
/** A call in line may need less than those ahead of it, so the line as a whole repeats this many choices. */
const LINE_PICKS_PER_MS = 10;
/** Extra time after a call's timeout for diagnosing why there is no connection. */
const DIAGNOSIS_TIMEOUT_MS = 200;
/** The diagnosis timeout with `failFast`, where a user is waiting for the reason. */
const FAIL_FAST_DIAGNOSIS_TIMEOUT_MS = 1000;

export interface Choice<T> {
  /** Returns the result once there is one, and starts the connections that it needs. May throw to end the wait. */
  readonly pick: () => T | undefined;
  /** The candidates, whose failures explain a timeout. */
  readonly connections: () => readonly Connection[];
  /** Calls `listener` when the result of `pick` may have changed. Returns a function that removes it. */
  readonly subscribe: (listener: () => void) => () => void;
}

export class ConnectionPool {
  readonly #options: TransportOptions;
  readonly #connections = new Map<string, Connection>();
  /** Includes the further connections from `open`. */
  readonly #unclosed = new Set<Connection>();
  readonly #line = new OrderedQueue<() => void>();
  #pollers = 0;
  #isClosed = false;
  #module: DialerModule | undefined;
  #loading: Promise<DialerModule> | undefined;

  constructor(options: TransportOptions) {
    this.#options = options;
  }

  /** Must precede `get`. */
  async load(): Promise<void> {
    // Separate imports may finish in any order, which would reorder the first calls.
    this.#module ??= await (this.#loading ??= loadDialer());
  }

  get(text: string): Connection {
    let connection = this.#connections.get(text);
    // The user may have given the plaintext URL since the connection was opened.
    if (connection?.endpoint.isUpgraded === true && !this.#resolve(text).isSecure) {
      this.remove(text);
      connection = undefined;
    }
    if (connection === undefined) {
      connection = this.open(text);
      this.#connections.set(text, connection);
    }
    return connection;
  }

  get connections(): Connection[] {
    return [...this.#connections.values()];
  }

  /** Returns a further connection, which the caller must close or pass to `replace`. */
  open(text: string, rotation?: Rotation): Connection {
    const endpoint = this.#resolve(text);
    const connection = new Connection(this.#module!, endpoint, { ...this.#options, rotation });
    this.#unclosed.add(connection);
    connection.onChange(() => connection.isClosed && this.#unclosed.delete(connection));
    if (this.#isClosed) connection.close();
    return connection;
  }

  replace(connection: Connection): void {
    this.remove(connection.endpoint.text);
    this.#connections.set(connection.endpoint.text, connection);
  }

  /** Returns a ready connection to `endpoint`. */
  async connect(endpoint: string, scope: CallScope): Promise<Connection> {
    let connection = this.get(endpoint);
    if (connection.isReady) return connection;
    return this.waitFor(scope, {
      pick: () => {
        connection = this.get(endpoint);
        connection.connect();
        return connection.isReady ? connection : undefined;
      },
      connections: () => [connection],
      subscribe: (listener) => connection.onChange(listener),
    });
  }

  /** Waits for a choice. The scope limits the wait, and so does the dial timeout while no connection is ready. */
  async waitFor<T>(scope: CallScope, choice: Choice<T>): Promise<T> {
    const result = await this.#choose(scope, choice);
    if (result !== undefined) return result;
    if (scope.isAborted) throw EtcdError.from(EtcdErrors.contextCanceled);
    const connections = choice.connections();
    const timeoutMs =
      this.#options.failFast === true ? FAIL_FAST_DIAGNOSIS_TIMEOUT_MS : DIAGNOSIS_TIMEOUT_MS;
    const failures =
      scope.isBackground || connections.some(isReady)
        ? []
        : await diagnoseFailures(connections, timeoutMs);
    const options = failures.length === 0 ? {} : { cause: new UnreachableError(failures) };
    throw EtcdError.from(EtcdErrors.contextDeadlineExceeded, options);
  }

  /** Returns a string that is equal for all spellings of an endpoint. */
  addressOf(text: string): string {
    const { target, isSecure } = parseEndpoint(text, this.#options.tls !== undefined);
    return `${isSecure ? "s" : ""}${target}`;
  }

  remove(text: string): void {
    this.#connections.get(text)?.drain();
    this.#connections.delete(text);
  }

  /** A connection that is requested later is closed from the start. */
  close(): void {
    this.#isClosed = true;
    for (const connection of this.#unclosed) connection.close();
  }

  async #choose<T>(scope: CallScope, choice: Choice<T>): Promise<T | undefined> {
    const dialDeadline = performance.now() + (this.#options.dialTimeoutMs ?? Infinity);
    if (this.#pollers >= POLLERS_MAX) {
      const result = await this.#waitInLine(scope, choice, dialDeadline);
      if (result !== undefined) return result;
    }
    this.#pollers++;
    try {
      return await waitForChoice(scope, choice, dialDeadline, this.#options);
    } finally {
      if (--this.#pollers < POLLERS_MAX) this.#line.shift()?.();
    }
  }

  /** Resolves to undefined when it is the call's turn, or its time is up. */
  async #waitInLine<T>(
    scope: CallScope,
    { pick }: Choice<T>,
    dialDeadline: number,
  ): Promise<T | undefined> {
    const turn = new Canceler();
    const wait = scope.fork(turn);
    const admit = (): void => turn.abort();
    this.#line.add(admit);
    try {
      for (;;) {
        const intervalMs = Math.max(POLL_MS, this.#line.size / LINE_PICKS_PER_MS);
        await wait.sleep(Math.max(0, Math.min(intervalMs, dialDeadline - performance.now())));
        if (wait.isDone || performance.now() >= dialDeadline) return undefined;
        const result = pick();
        if (result !== undefined) return result;
      }
    } finally {
      this.#line.delete(admit);
    }
  }

  #resolve(text: string): Endpoint {
    const { plaintext, tls } = this.#options;
    return plaintext?.resolve(text) ?? parseEndpoint(text, tls !== undefined);
  }
}

const isReady = (connection: Connection): boolean => connection.isReady;

async function diagnoseFailures(
  connections: readonly Connection[],
  timeoutMs: number,
): Promise<EndpointFailure[]> {
  const failures = connections.map((connection) => connection.failure(timeoutMs));
  const found = (await Promise.all(failures)).filter((failure) => failure !== undefined);
  return found.toSorted((a, b) => (a.address < b.address ? -1 : 1));
}

/** Returns why every endpoint is unreachable, or undefined if one is reachable or still connecting. */
async function diagnoseAllFailed(
  connections: readonly Connection[],
): Promise<UnreachableError | undefined> {
  if (!connections.every((connection) => connection.hasFailed)) return undefined;
  const failures = await diagnoseFailures(connections, FAIL_FAST_DIAGNOSIS_TIMEOUT_MS);
  return failures.length < connections.length ? undefined : new UnreachableError(failures);
}

/** Resolves to undefined if the wait is over without a result. */
async function waitForChoice<T>(
  scope: CallScope,
  { pick, connections, subscribe }: Choice<T>,
  dialDeadline: number,
  { failFast = false, onWait }: TransportOptions,
): Promise<T | undefined> {
  const state = { isOver: false, wake: (): void => undefined };
  const wake = (): void => state.wake();
  const diagnose = async (): Promise<void> => {
    const cause = await diagnoseAllFailed(connections());
    if (cause === undefined || state.isOver) return;
    if (cause.isTransient) return onWait?.(cause);
    state.isOver = true;
    wake();
  };
  const timer = setInterval(wake, POLL_MS);
  if (scope.isBackground) timer.unref();
  const subscriptions = [subscribe(wake), scope.onEnd(wake)];
  try {
    while (!state.isOver && !scope.isAborted && !scope.isExpired) {
      const result = pick();
      if (result !== undefined) return result;
      if (performance.now() >= dialDeadline && !connections().some(isReady)) break;
      if (failFast && !scope.isBackground) void diagnose();
      await new Promise<void>((resolve) => (state.wake = resolve));
    }
    return undefined;
  } finally {
    state.isOver = true;
    clearInterval(timer);
    for (const unsubscribe of subscriptions) unsubscribe();
    onWait?.(undefined);
  }
}
