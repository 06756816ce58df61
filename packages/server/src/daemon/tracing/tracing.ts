/**
 * Sends spans of clients' calls to an OpenTelemetry collector. Loaded only when tracing is on, because
 * loading takes a while.
 */
import { type ExportResult, ExportResultCode } from "@opentelemetry/core";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-grpc";
import { resourceFromAttributes } from "@opentelemetry/resources";
import {
  AlwaysOffSampler,
  BatchSpanProcessor,
  ParentBasedSampler,
  type ReadableSpan,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import type { TracingSettings } from "../../config/tracing-settings.ts";
import type { Clock, Env, Log } from "../../env/env.ts";
import { setGrpcProxy } from "../../env/grpc-proxy.ts";
import { sleep } from "../../env/sleep.ts";
import type { Interceptor } from "../../rpc/interceptor.ts";
import { CallSpans } from "./call-spans.ts";

const SCOPE = "kvorum";
const MILLION = 1_000_000;
/** Time to send the last spans when the daemon stops. */
const CLOSE_TIMEOUT_MS = 1_000;

/** Chooses the proxy for the collector, by the same variables and rules as every client. */
async function chooseWay(address: string): Promise<void> {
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

  static async open(settings: TracingSettings, env: Env): Promise<Tracing> {
    await chooseWay(settings.address);
    return new Tracing(settings, env);
  }

  private constructor(settings: TracingSettings, { clock, log }: Env) {
    const { address, instanceId, samplesPerMillion, serviceName } = settings;
    this.#clock = clock;
    this.#log = log;
    const collector = new OTLPTraceExporter({ url: `http://${address}` });
    const exporter = new CandidExporter(collector, this.#log);
    this.#provider = new TracerProvider({
      resource: resourceFromAttributes({
        "service.name": serviceName,
        ...(instanceId === "" ? {} : { "service.instance.id": instanceId }),
      }),
      sampler: new ParentBasedSampler({
        root:
          samplesPerMillion === 0
            ? new AlwaysOffSampler()
            : new TraceIdRatioBasedSampler(samplesPerMillion / MILLION),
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

  /** Sends the remaining spans. Never rejects, and waits only for a short time. */
  async close(): Promise<void> {
    const expired = sleep(this.#clock, CLOSE_TIMEOUT_MS);
    // A failure to send spans has already been logged.
    const sent = this.#provider.shutdown().catch(() => undefined);
    await Promise.race([sent, expired]);
  }
}

/**
 * Logs when the collector begins to fail and when it accepts spans again, because the library reports
 * neither.
 */
class CandidExporter implements SpanExporter {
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
        this.#log.warn("cannot send traces; they are dropped", { error: result.error });
      } else if (!hasFailed && this.#isFailing) this.#log.info("traces are sent again");
      this.#isFailing = hasFailed;
      onResult(result);
    });
  }

  shutdown(): Promise<void> {
    return this.#exporter.shutdown();
  }
}
