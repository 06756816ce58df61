/**
 * Exports the spans of client RPCs to an OpenTelemetry collector. Loaded only when tracing is enabled,
 * because loading is slow.
 */
import { type ExportResult, ExportResultCode } from "@opentelemetry/core";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-grpc";
import { resourceFromAttributes } from "@opentelemetry/resources";
import {
  BatchSpanProcessor,
  ParentBasedSampler,
  type ReadableSpan,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import type { FlagValues } from "../../config/flags/flags.ts";
import type { Clock, Env, Log } from "../../base/env/env.ts";
import { setGrpcProxy } from "../../base/env/grpc-proxy.ts";
import { sleep } from "../../base/env/sleep.ts";
import type { Interceptor } from "../../transport/rpc/service.ts";
import { CallSpans } from "./call-spans.ts";

const SCOPE = "kvorum";
const MILLION = 1_000_000;
/** How long to wait for the last spans to be exported at shutdown. */
const CLOSE_TIMEOUT_MS = 1_000;

/** Selects the proxy for the collector, using the same environment variables and rules as the Kvorum client. */
async function configureProxy(address: string): Promise<void> {
  const { proxyFor } = await import("@kvorum/client");
  const { hostname, port } = new URL(`http://${address}`);
  const host = hostname.replace(/^\[(.*)\]$/, "$1");
  setGrpcProxy(host, proxyFor(host, Number(port))?.url);
}

export class Tracing {
  readonly interceptor: Interceptor;
  readonly #provider: TracerProvider;
  readonly #clock: Clock;
  readonly #log: Log;

  static async open(flags: FlagValues, env: Env): Promise<Tracing> {
    await configureProxy(flags["distributed-tracing-address"]);
    return new Tracing(flags, env);
  }

  private constructor(flags: FlagValues, { clock, log }: Env) {
    const address = flags["distributed-tracing-address"];
    const serviceName = flags["distributed-tracing-service-name"];
    const instanceId = flags["distributed-tracing-instance-id"];
    const samplesPerMillion = flags["distributed-tracing-sampling-rate"];
    this.#clock = clock;
    this.#log = log;
    const collector = new OTLPTraceExporter({ url: `http://${address}` });
    const exporter = new LoggingExporter(collector, this.#log);
    this.#provider = new TracerProvider({
      resource: resourceFromAttributes({
        "service.name": serviceName,
        ...(instanceId === "" ? {} : { "service.instance.id": instanceId }),
      }),
      sampler: new ParentBasedSampler({
        root: new TraceIdRatioBasedSampler(samplesPerMillion / MILLION),
      }),
      spanProcessors: [new BatchSpanProcessor({ exporter })],
    });
    this.interceptor = new CallSpans(this.#provider.getTracer(SCOPE));
    this.#log.info("distributed tracing setup enabled", {
      address,
      "service-name": serviceName,
      "service-instance-id": instanceId,
      "sampling-rate": samplesPerMillion,
    });
  }

  /** Flushes the remaining spans, waiting at most `CLOSE_TIMEOUT_MS`. Never rejects. */
  async close(): Promise<void> {
    const expired = sleep(this.#clock, CLOSE_TIMEOUT_MS);
    // A failure to send spans has already been logged.
    const sent = this.#provider.shutdown().catch(() => undefined);
    await Promise.race([sent, expired]);
  }
}

/** Logs when exports start failing and when they recover, because the library reports neither. */
class LoggingExporter implements SpanExporter {
  readonly #exporter: SpanExporter;
  readonly #log: Log;
  #isFailing = false;

  constructor(exporter: SpanExporter, log: Log) {
    this.#exporter = exporter;
    this.#log = log;
  }

  export(spans: ReadableSpan[], onResult: (result: ExportResult) => void): void {
    this.#exporter.export(spans, (result) => {
      const hasFailed = result.code !== ExportResultCode.SUCCESS;
      if (hasFailed && !this.#isFailing) {
        this.#log.warn("failed to export traces; dropping them", { error: result.error });
      } else if (!hasFailed && this.#isFailing) this.#log.info("trace export recovered");
      this.#isFailing = hasFailed;
      onResult(result);
    });
  }

  shutdown(): Promise<void> {
    return this.#exporter.shutdown();
  }
}
