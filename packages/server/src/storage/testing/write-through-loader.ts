import type { Engine, EngineBatch, EngineBulkLoader, EngineOpener } from "../engine.ts";

/** A bulk loader that opens the engine and writes to it, for engines that must create their own files. */
export class WriteThroughLoader implements EngineBulkLoader {
  readonly #opening: Promise<Engine>;

  constructor(open: EngineOpener, directory: string) {
    this.#opening = open(directory);
  }

  async write(batch: EngineBatch): Promise<void> {
    await (await this.#opening).write(batch);
  }

  finish(): Promise<void> {
    return this.close();
  }

  async close(): Promise<void> {
    await (await this.#opening).close();
  }
}
