/** A destination in an object store. The object appears only on `commit`. */
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import type { OpenedObject } from "@kvorum/server/offline";
import type { Destination } from "../../io/output-stream.ts";
import { trapSignals } from "../../io/signals.ts";

export class ObjectUpload implements Destination {
  readonly #object: OpenedObject;
  readonly #pipe = new PassThrough();
  readonly #trap = trapSignals();
  #upload: Promise<void> | undefined;

  constructor(object: OpenedObject) {
    this.#object = object;
    // The parts of an upload that is not aborted stay in the bucket, invisible but billed.
    void this.#trap.interrupted.then(async () => {
      await this.close();
      process.kill(process.pid, this.#trap.signal.reason as NodeJS.Signals);
    });
  }

  /** The first call starts the upload, with a part size that suits `totalBytes`. */
  async append(data: string | Uint8Array, totalBytes = 0): Promise<void> {
    const upload = this.#start(totalBytes);
    const isWritten = await new Promise((resolve) => {
      const onClose = (): void => resolve(false);
      this.#pipe.once("close", onClose).write(data, (error) => {
        this.#pipe.off("close", onClose);
        resolve(!error);
      });
    });
    if (!isWritten) await upload;
    // Otherwise all buffered data could be committed before the event loop handles a pending signal.
    await setImmediate();
  }

  commit(): Promise<void> {
    this.#pipe.end();
    return this.#start(0);
  }

  async close(): Promise<void> {
    this.#trap.release();
    this.#pipe.destroy();
    await this.#upload?.catch(() => undefined);
  }

  #start(totalBytes: number): Promise<void> {
    if (this.#upload !== undefined) return this.#upload;
    const { store, name } = this.#object;
    this.#upload = store.putStream(name, this.#pipe, totalBytes);
    this.#upload.catch(() => this.#pipe.destroy());
    return this.#upload;
  }
}
