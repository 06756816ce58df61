import { Readable } from "node:stream";
import type { MethodDefinition } from "@kvorum/proto";
import { Call, type CallSettings } from "./call.ts";

/** The responses of a streaming call, with backpressure. It emits "metadata" for the headers, and "error" if the call fails. */
export class CallStream<Request, Response> extends Readable {
  readonly call: Call<Request, Response>;
  writableEnded = false;
  /** The error that follows the last response. */
  failure: Error | undefined;

  constructor(method: MethodDefinition<Request, Response>, settings: CallSettings) {
    super({ objectMode: true, read: () => this.call.read() });
    this.call = new Call(method, settings, {
      onHeaders: (headers) => {
        // grpc-js reports a proxy's error page only after both sides have ended the stream.
        if (!String(headers.get("content-type")[0]).startsWith("application/grpc")) this.end();
        this.emit("metadata", headers);
      },
      onResponse: (response) => this.push(response),
      onEnd: (error) => {
        this.failure = error;
        this.push(null);
        if (error !== undefined && this.listenerCount("error") > 0) this.emit("error", error);
      },
    });
  }

  write(request: Request): void {
    if (!this.writableEnded) this.call.write(request);
  }

  end(): void {
    this.writableEnded = true;
    this.call.end();
  }

  cancel(): void {
    this.call.cancel();
  }
}
