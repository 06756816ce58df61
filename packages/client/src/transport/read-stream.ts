import type { ClientDuplexStream, ClientReadableStream } from "@grpc/grpc-js";
import type { CallScope } from "./call-scope.ts";
import { toEtcdError } from "./to-etcd-error.ts";

/**
 * Yields the responses of a stream, with backpressure. Throws EtcdError if the stream fails or the scope is
 * aborted. Exiting the loop cancels the call. A caller that never iterates must cancel the stream itself.
 */
export function readStream<Request, Response>(
  stream: ClientReadableStream<Response> | ClientDuplexStream<Request, Response>,
  scope: CallScope,
): AsyncGenerator<Response, void, void> {
  // Avoid an unhandled error event when the stream fails before it is read, or when it is canceled afterward.
  stream.on("error", () => undefined);
  return iterateResponses(stream, scope);
}

async function* iterateResponses<Request, Response>(
  stream: ClientReadableStream<Response> | ClientDuplexStream<Request, Response>,
  scope: CallScope,
): AsyncGenerator<Response, void, void> {
  let unsubscribe: (() => void) | undefined = undefined;
  // A consumer that has stopped reading never gets to the `finally` block.
  const cancel = (): void => {
    unsubscribe?.();
    stream.cancel();
  };
  unsubscribe = scope.onCancel(cancel);
  if (scope.isAborted) cancel();
  try {
    for await (const response of stream) {
      yield response as Response;
    }
  } catch (error) {
    throw scope.explain(toEtcdError(error));
  } finally {
    cancel();
  }
}
