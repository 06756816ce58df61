import type { CallScope } from "./call-scope.ts";
import type { CallStream } from "./call-stream.ts";
import { toCallFailure } from "./to-etcd-error.ts";

/**
 * Yields the responses of a stream that was opened with `scope`. Throws EtcdError if the stream fails or the scope
 * ends. Exiting the loop cancels the call. A caller that never iterates must cancel the stream itself.
 */
export async function* readStream<Request, Response>(
  stream: CallStream<Request, Response>,
  scope: CallScope,
): AsyncGenerator<Response, void, void> {
  try {
    for await (const response of stream) yield response as Response;
    if (stream.failure !== undefined) throw stream.failure;
  } catch (error) {
    throw toCallFailure(error, scope);
  } finally {
    stream.cancel();
  }
}
