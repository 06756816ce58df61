/**
 * Reopens an engine in another directory, after a full disk or to get a new manifest. A new directory is
 * needed because the old engine's files must not change while it still serves reads (see
 * `reopening-engine.ts`).
 */
import type { DiskRoom } from "../env/disk-room.ts";
import type { Clock } from "../env/env.ts";
import type { FileSystem } from "../env/file-system.ts";
import { isLackOfRoom } from "../env/lack-of-room.ts";
import { sleep } from "../env/sleep.ts";
import { type Engine, EngineError, type Engines } from "./engine.ts";
import { LastingEngine, type Successor } from "./lasting-engine.ts";
import {
  createStore,
  type LivePointer,
  type Place,
  type Standing,
  storeName,
} from "./store-pointer.ts";

export interface EngineMovesOptions {
  readonly clock: Clock;
  readonly fs: FileSystem;
  readonly memberDir: string;
  readonly engines: Engines;
  readonly pointer: LivePointer;
  readonly room: DiskRoom;
}

/** The old engine may briefly continue a compaction, which changes its files. */
const ATTEMPTS = 20;
const PAUSE_MS = 100;

export class EngineMoves {
  readonly #options: EngineMovesOptions;

  constructor(options: EngineMovesOptions) {
    this.#options = options;
  }

  /** Wraps the engine so that it recovers from a full disk. */
  lasting(engine: Engine, place: Place): Engine {
    const { room } = this.#options;
    const standing = (): Standing => place.standing;
    return new LastingEngine({ engine, room, standing, succeed: () => this.#move(place) });
  }

  async #move(place: Place): Promise<Successor | undefined> {
    const { fs, memberDir, pointer } = this.#options;
    const former = `${memberDir}/${storeName(place.number)}`;
    const moved = await this.#openSuccessor(former, place);
    if (moved === undefined) return undefined;
    const { engine, number } = moved;
    const commit = async (): Promise<void> => {
      try {
        await fs.syncDirectory(`${memberDir}/${storeName(number)}`);
        await fs.syncDirectory(memberDir);
        await pointer.moved(place, number);
      } catch (error) {
        await engine.close();
        throw error;
      }
    };
    return { engine, commit, removeFormer: () => fs.remove(former) };
  }

  async #openSuccessor(
    former: string,
    place: Place,
  ): Promise<{ readonly engine: Engine; readonly number: number } | undefined> {
    const { clock, engines, fs, memberDir } = this.#options;
    for (let attempt = 1; ; attempt++) {
      const number = await createStore(fs, memberDir, place.number + 1);
      const into = `${memberDir}/${storeName(number)}`;
      try {
        const engine = await engines.openSuccessor(former, into);
        if (engine !== undefined) return { engine, number };
        await fs.remove(into);
        return undefined;
      } catch (error) {
        await fs.remove(into);
        const isOfDisk = error instanceof EngineError && error.code === "engine/io";
        if (isOfDisk || isLackOfRoom(error) || attempt === ATTEMPTS) throw error;
      }
      await sleep(clock, PAUSE_MS);
    }
  }
}
