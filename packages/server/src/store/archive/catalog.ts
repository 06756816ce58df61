/** Lists what an archive holds. It reads names and manifests only, and needs no key. */
import {
  isNotFound,
  type ObjectInfo,
  type ObjectStore,
  ObjectStoreError,
  readObject,
} from "../../base/object-store/object-store.ts";
import { ArchiveError, BadObjectError } from "./archive-error.ts";
import {
  ARCHIVE_FORMAT,
  decodeDocument,
  type Findings,
  type GapObject,
  isSnapshotManifestName,
  type LogObject,
  parseGapName,
  parseLogName,
  parseSnapshotIndex,
  parseVerificationName,
  snapshotDirectory,
  type SnapshotManifest,
  type SnapshotObject,
  snapshotPrefix,
  timelineDirectory,
  type TimelineManifest,
  timelineManifestName,
  TIMELINES,
  type VerificationObject,
} from "./layout.ts";
import { findHoles } from "./spans.ts";

export interface Timeline {
  readonly id: string;
  /** Undefined if it is missing or corrupt. */
  readonly manifest: TimelineManifest | undefined;
  /** The complete snapshots. All lists are sorted, oldest first. */
  readonly snapshots: readonly SnapshotObject[];
  readonly logs: readonly LogObject[];
  readonly gaps: readonly GapObject[];
  readonly verifications: readonly VerificationObject[];
  /** Everything in the timeline's directory. */
  readonly objects: readonly ObjectInfo[];
  /** Corrupt manifests, and published snapshots of which a part is missing or truncated. */
  readonly problems: readonly BadObjectError[];
  /** The objects that a verification found corrupt. They stay in the lists above, in case they have been repaired. */
  readonly corrupt: ReadonlySet<string>;
}

/** The objects up to a name, from an earlier listing. */
export interface ListedPart {
  readonly objects: readonly ObjectInfo[];
  readonly through: string;
}

const TIMELINE_ID = /^[0-9a-f]{16}$/;

export class Catalog {
  readonly #store: ObjectStore;
  /** Documents are immutable, so each is read again only after a verification has failed. */
  readonly #documents = new Map<string, Map<string, unknown>>();

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  async timelineIds(): Promise<string[]> {
    return (await this.#store.listDirectories(TIMELINES)).filter((id) => TIMELINE_ID.test(id));
  }

  /** Oldest first. */
  async timelines(): Promise<Timeline[]> {
    const timelines: Timeline[] = [];
    for (const id of await this.timelineIds()) timelines.push(await this.timeline(id));
    return timelines
      .filter(({ objects }) => objects.length > 0)
      .sort((a, b) => (a.manifest?.startMs ?? 0) - (b.manifest?.startMs ?? 0));
  }

  /** With `known`, only the rest is listed, unless something seems to be missing. */
  async timeline(id: string, known?: ListedPart): Promise<Timeline> {
    const timeline = await this.#load(id, known);
    // A listing is not atomic. During a merge it can miss both the new object and the ones that it replaces.
    const isSuspect =
      timeline.problems.length > 0 || findHoles(timeline).some(({ cause }) => cause === "missing");
    return isSuspect ? this.#load(id) : timeline;
  }

  /** Returns undefined if the manifest is missing or corrupt. Rejects if it has a newer format. */
  async manifest(id: string): Promise<TimelineManifest | undefined> {
    const document = await this.#read(timelineManifestName(id));
    return document instanceof BadObjectError ? undefined : this.#checkFormat(id, document);
  }

  async #list(id: string, known: ListedPart | undefined): Promise<ObjectInfo[]> {
    const listed = await this.#store.list(timelineDirectory(id), known?.through);
    if (known === undefined) return listed;
    const isKnown = ({ name }: ObjectInfo): boolean => name <= known.through;
    return [...known.objects.filter(isKnown), ...listed.filter((object) => !isKnown(object))];
  }

  async #load(id: string, known?: ListedPart): Promise<Timeline> {
    const objects = await this.#list(id, known);
    const sizes = new Map(objects.map(({ name, bytes }) => [name, bytes]));
    const manifestName = timelineManifestName(id);
    const names = [...sizes.keys()];
    const snapshotNames = names.filter(isSnapshotManifestName);
    const verifications = names.flatMap((name) => parseVerificationName(name) ?? []);
    const failures = verifications.filter(({ hasPassed }) => !hasPassed).map(({ name }) => name);
    if (failures.some((name) => !this.#documents.get(id)?.has(name))) this.#documents.delete(id);
    const standing = verifications.filter(
      (each) => !verifications.some((later) => refutes(later, each)),
    );
    const passes = standing.filter(isPassedReplay).map(({ name }) => name);
    const { documents, problems: unreadable } = await this.#readAll(id, [
      ...(sizes.has(manifestName) ? [manifestName] : []),
      ...snapshotNames,
      ...failures,
      ...passes,
    ]);
    // Only another pass replaces such a record, and a problem would prevent that.
    const problems = unreadable.filter(({ objectName }) => !passes.includes(objectName));
    if (objects.length > 0 && !sizes.has(manifestName)) {
      problems.push(new BadObjectError(manifestName, "is missing"));
    }
    const manifest = this.#checkFormat(id, documents.get(manifestName));
    const snapshots: SnapshotObject[] = [];
    for (const name of snapshotNames.filter((candidate) => documents.has(candidate))) {
      const snapshot = documents.get(name) as SnapshotManifest;
      const dataName = snapshotDirectory(id) + snapshot.file;
      const bytes = sizes.get(dataName);
      if (bytes === snapshot.bytes) {
        snapshots.push({ ...snapshot, name: dataName, manifestName: name });
      } else {
        const problem = bytes === undefined ? "is missing" : "is corrupt (wrong size)";
        problems.push(new BadObjectError(dataName, problem));
      }
    }
    const findingsOf = ({ name }: VerificationObject): Findings => documents.get(name) ?? {};
    // The archiver verifies every snapshot, and pruning deletes that record before the snapshot.
    const published = verifications.filter(
      (each) => each.method === "checksums" && (each.hasPassed || findingsOf(each).isSnapshotLost),
    );
    for (const index of new Set(published.map(({ snapshotIndex }) => snapshotIndex))) {
      const prefix = snapshotPrefix(id, index);
      if (snapshotNames.some((name) => name.startsWith(prefix))) continue;
      const data = names.find((name) => name.startsWith(prefix));
      problems.push(
        new BadObjectError(data?.replace(/\.db(\.age)?$/, ".json") ?? `${prefix}*`, "is missing"),
      );
    }
    const corrupt = standing
      .flatMap((each) => findingsOf(each).corrupt ?? [])
      .filter((name) => sizes.has(name));
    const parts = { snapshots, verifications, objects, problems, corrupt: new Set(corrupt) };
    return { id, manifest, ...parts, ...findLog(objects) };
  }

  /** Skips a document that was deleted after it was listed. */
  async #readAll(
    id: string,
    names: readonly string[],
  ): Promise<{ documents: Map<string, unknown>; problems: BadObjectError[] }> {
    const documents = new Map<string, unknown>();
    const problems: BadObjectError[] = [];
    for (const name of names) {
      const document = this.#documents.get(id)?.get(name) ?? (await this.#read(name));
      if (document instanceof BadObjectError) problems.push(document);
      else if (document !== undefined) documents.set(name, document);
    }
    this.#documents.set(id, documents);
    return { documents, problems };
  }

  /** Resolves to the document, to a `BadObjectError` if it is corrupt, or to undefined if it is missing. */
  async #read(name: string): Promise<unknown> {
    try {
      return decodeDocument(name, await readObject(this.#store, name));
    } catch (error) {
      if (error instanceof BadObjectError) return error;
      // Another user may have verified the archive. Only a failure's findings are needed to prune safely.
      const isDenied = error instanceof ObjectStoreError && error.kind === "denied";
      if (isNotFound(error) || (isDenied && parseVerificationName(name)?.hasPassed))
        return undefined;
      throw error;
    }
  }

  #checkFormat(id: string, document: unknown): TimelineManifest | undefined {
    const manifest = document as TimelineManifest | undefined;
    if (manifest === undefined || manifest.format <= ARCHIVE_FORMAT) return manifest;
    throw new ArchiveError(
      `timeline ${id} in ${this.#store.url} has archive format ${manifest.format}, ` +
        `and this release reads format ${ARCHIVE_FORMAT}; upgrade Kvorum`,
    );
  }
}

function isPassedReplay({ method, hasPassed }: VerificationObject): boolean {
  return method === "replay" && hasPassed;
}

/** A replay repeats the findings about the objects that it has not read. */
function refutes(later: VerificationObject, earlier: VerificationObject): boolean {
  return isPassedReplay(later) && later.timeMs > earlier.timeMs;
}

/** Leaves out the objects within a conflict, whose gap then starts with the first of them. */
function findLog(objects: readonly ObjectInfo[]): Pick<Timeline, "logs" | "gaps"> {
  let logs = objects.flatMap(({ name, bytes }) => parseLogName(name, bytes) ?? []);
  const gaps: GapObject[] = [];
  for (const gap of objects.flatMap(({ name }) => parseGapName(name) ?? [])) {
    const { conflictEnd = -1 } = gap;
    const isWithin = ({ first, index }: LogObject): boolean =>
      first <= conflictEnd && index >= gap.first;
    gaps.push({ ...gap, first: Math.min(gap.first, logs.find(isWithin)?.first ?? Infinity) });
    logs = logs.filter((object) => !isWithin(object));
  }
  return { logs, gaps: gaps.sort((a, b) => a.first - b.first) };
}

/** Returns the indexes of the published snapshots that are missing or corrupt. */
export function findLostSnapshots({ problems, corrupt }: Timeline): number[] {
  const names = [...problems.map(({ objectName }) => objectName), ...corrupt];
  return names.flatMap((name) => parseSnapshotIndex(name) ?? []);
}

/** Returns the timeline as it would be without these objects. */
export function withoutObjects(timeline: Timeline, names: ReadonlySet<string>): Timeline {
  const isKept = ({ name }: { readonly name: string }): boolean => !names.has(name);
  return {
    ...timeline,
    snapshots: timeline.snapshots.filter(isKept),
    logs: timeline.logs.filter(isKept),
    gaps: timeline.gaps.filter(isKept),
    verifications: timeline.verifications.filter(isKept),
    objects: timeline.objects.filter(isKept),
  };
}

/** Finds a timeline by its ID or a unique prefix of it. */
export function findTimeline(timelines: readonly Timeline[], prefix: string): Timeline {
  const [match, ...others] = timelines.filter(({ id }) => id.startsWith(prefix));
  if (match !== undefined && others.length === 0) return match;
  const problem = match === undefined ? "no timeline" : "more than one timeline";
  const ids = timelines.map(({ id }) => id).join(", ");
  throw new ArchiveError(`${problem} matches ${JSON.stringify(prefix)}; the archive has ${ids}`);
}
