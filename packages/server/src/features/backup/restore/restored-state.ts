import { createPrivateDirectory } from "../../../base/env/private-directory.ts";
import { formatId } from "../../../store/membership/member.ts";
import type { RestoreDeps } from "../../../member/snapshot-restore/restore.ts";
import { importFile } from "../../../member/snapshot-restore/snapshot-source.ts";
import type { RestoredPoint, RestoredState } from "./api.ts";
import { ReplayedStore } from "./replayed-store.ts";

/** Creates an empty directory for a temporary store. */
export async function createStoreDirectory({ env }: RestoreDeps, parent: string): Promise<string> {
  const directory = `${parent}/store-${formatId(env.random.nextUint64())}`;
  await createPrivateDirectory(env.fs, directory);
  return directory;
}

export function toRestoredState(store: ReplayedStore, point: RestoredPoint): RestoredState {
  return {
    point,
    range: (key, rangeEnd) => store.range(key, rangeEnd),
    contents: (purges) => store.contents(purges),
    snapshot: async (newRevision) => {
      await store.finish(newRevision);
      return store.openSnapshot();
    },
    [Symbol.asyncDispose]: () => store.close(),
  };
}

export async function loadSnapshotFile(
  deps: RestoreDeps,
  path: string,
  options: { readonly workDirectory: string; readonly skipHashCheck?: boolean },
): Promise<RestoredState> {
  const directory = await createStoreDirectory(deps, options.workDirectory);
  await importFile(deps, path, directory, options.skipHashCheck);
  const store = await ReplayedStore.open(deps, directory);
  const { revision, keys } = store;
  return toRestoredState(store, { timeline: "", revision, timeMs: 0, keys, replayedEntries: 0 });
}
