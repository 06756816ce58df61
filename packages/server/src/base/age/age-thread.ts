/** The worker thread that encrypts one stream for `age-stream.ts`. */
import { once } from "node:events";
import { parentPort, workerData } from "node:worker_threads";
import { loadEncrypter } from "./age-encrypter.ts";
import type { ThreadInput, ThreadOutput } from "./age-stream.ts";

const port = parentPort!;
const send = (message: ThreadOutput): void => port.postMessage(message);

const encrypter = await loadEncrypter(workerData as string[]);

const plaintext = new ReadableStream<Uint8Array>({
  async pull(controller) {
    send("more");
    const [message] = (await once(port, "message")) as [ThreadInput];
    if (message === "end") controller.close();
    else controller.enqueue(message);
  },
});

for await (const chunk of await encrypter.encrypt(plaintext)) send(chunk);
send("end");
