import type { Engine, EngineBatch, EngineBulkLoader, Engines } from "./engine.ts";

/** Returns a loader that creates an engine's files in an existing, empty directory. */
export function createBulkLoader(engines: Engines, directory: string): EngineBulkLoader {
  return engines.createLoader?.(directory) ?? new WriteThroughLoader(engines, directory);
}

/** Opens the engine and writes to it, for engines that must create their own files. */
class WriteThroughLoader implements EngineBulkLoader {
  readonly #engines: Engines;
  readonly #directory: string;
  #opening: Promise<Engine> | undefined;
  #isFinished = false;

  constructor(engines: Engines, directory: string) {
    this.#engines = engines;
    this.#directory = directory;
  }

  async write(batch: EngineBatch): Promise<void> {
    await (await this.#open()).write(batch);
  }

  async finish(): Promise<void> {
    await (await this.#open()).close();
    this.#isFinished = true;
  }

  async close(): Promise<void> {
    if (this.#isFinished) return;
    // A failure to open has already been reported by the call that needed the engine.
    await (await this.#opening?.catch(() => undefined))?.close();
    this.#engines.discard?.(this.#directory);
  }

  #open(): Promise<Engine> {
    return (this.#opening ??= this.#engines.open(this.#directory));
  }
}
