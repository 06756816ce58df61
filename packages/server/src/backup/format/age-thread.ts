/** The worker thread that encrypts one stream for `age-stream.ts`. */
import { once } from "node:events";
import { parentPort, workerData } from "node:worker_threads";
import { Encrypter } from "age-encryption";
import type { ThreadInput, ThreadOutput } from "./age-stream.ts";

const port = parentPort!;
const send = (message: ThreadOutput): void => port.postMessage(message);

const encrypter = new Encrypter();
for (const recipient of workerData as string[]) encrypter.addRecipient(recipient);

const plaintext = new ReadableStream<Uint8Array>({
  async pull(controller) {
    send("more");
    const [message] = (await once(port, "message")) as [ThreadInput];
    if (message === "end") controller.close();
    else controller.enqueue(message);
  },
});

const reader = (await encrypter.encrypt(plaintext)).getReader();
for (let next = await reader.read(); !next.done; next = await reader.read()) send(next.value);
send("end");
