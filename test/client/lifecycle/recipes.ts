/** Every recipe of the library, described so that one scenario can drive them all. */
import {
  Barrier,
  type Client,
  DoubleBarrier,
  Election,
  type Fence,
  Group,
  LeaderLatch,
  Mutex,
  type Namespace,
  Queue,
  type QueueLock,
  RwLock,
  Semaphore,
  type Session,
  type WaitOptions,
} from "@kvorum/client";

export const NAME = "it";

export interface Hold {
  readonly isHeld: () => boolean;
  readonly signal?: AbortSignal | undefined;
  readonly fence?: Fence | undefined;
  /** Releases the key, or lets the work return. It settles like the recipe's own call. */
  readonly release: (options?: WaitOptions) => Promise<unknown>;
  readonly disposable?: AsyncDisposable;
}

export interface Actor {
  /** Each recipe has a namespace of its own. */
  readonly client: Namespace;
  readonly session: Session;
  /** The TTL of the sessions that a recipe creates. */
  readonly ttlSeconds: number;
}

export interface Recipe {
  readonly title: string;
  /** Waits until the actor holds the resource. */
  readonly acquire: (actor: Actor, options?: WaitOptions) => Promise<Hold>;
  /** Makes `acquire` wait until the hold is released. Default: `acquire`. */
  readonly block?: Recipe["acquire"];
  /** The recipe creates its own session, or needs none. */
  readonly isSessionless?: boolean;
  /** The recipe runs work, and must throw if that has lost the key. */
  readonly runsWork?: boolean;
  readonly reacquires?: boolean;
}

function lock(create: (session: Session) => QueueLock): Recipe["acquire"] {
  return async ({ session }, options) => {
    const held = create(session);
    await held.lock(options);
    return {
      isHeld: () => held.isLocked,
      signal: held.signal,
      fence: held.fence,
      release: (limits) => held.unlock(limits),
      disposable: held,
    };
  };
}

type Work = (signal: AbortSignal, fence: Fence) => Promise<void>;

function work(
  run: (actor: Actor, task: Work, options: WaitOptions & { ttlSeconds: number }) => Promise<void>,
): Recipe["acquire"] {
  return (actor, options) =>
    new Promise((resolve, reject) => {
      const task: Work = (signal, fence) =>
        new Promise((finish) => {
          const release = () => {
            finish();
            return call;
          };
          resolve({ isHeld: () => !signal.aborted, signal, fence, release });
        });
      const call = run(actor, task, { ...options, ttlSeconds: actor.ttlSeconds });
      call.catch(reject);
    });
}

const nothingHeld = (release: Hold["release"] = () => Promise.resolve()): Hold => ({
  isHeld: () => false,
  release,
});
const writeLock = lock((session) => new RwLock(session, NAME).write);
const scoped = { isSessionless: true, runsWork: true };
const addLater: Recipe["acquire"] = ({ session }) =>
  Promise.resolve(nothingHeld(() => new Queue(session, NAME).add("item")));
const processItem = work(({ session }, task, options) =>
  new Queue(session, NAME).process((_item, ...rest) => task(...rest), options),
);

function enter(count: number): Recipe["acquire"] {
  return async ({ session }, options) => {
    const barrier = new DoubleBarrier(session, NAME, count);
    await barrier.enter(options);
    const { signal } = barrier;
    const release: Hold["release"] =
      count === 1 ? (limits) => barrier.leave(limits) : () => barrier[Symbol.asyncDispose]();
    return { isHeld: () => !signal.aborted, signal, release, disposable: barrier };
  };
}

/** The recipes in which a holder makes the next client wait. */
export const EXCLUSIVE: readonly Recipe[] = [
  { title: "Mutex", acquire: lock((session) => new Mutex(session, NAME)) },
  {
    title: "RwLock.read",
    acquire: lock((session) => new RwLock(session, NAME).read),
    block: writeLock,
  },
  { title: "RwLock.write", acquire: writeLock },
  {
    title: "Semaphore",
    acquire: lock((session) => new Semaphore(session, NAME, 2)),
    block: async (actor) => {
      await actor.client.kv.put({ key: `${NAME}/permanent` });
      return lock((session) => new Semaphore(session, NAME, 2))(actor);
    },
  },
  {
    title: "Election",
    acquire: async ({ session }, options) => {
      const election = new Election(session, NAME);
      await election.campaign("me", options);
      const { signal, fence } = election;
      return {
        isHeld: () => election.createRevision !== undefined,
        signal,
        fence,
        release: (limits) => election.resign(limits),
        disposable: election,
      };
    },
  },
  {
    title: "withLock",
    ...scoped,
    acquire: work(({ client }, ...rest) => client.withLock(NAME, ...rest)),
  },
  {
    title: "withReadLock",
    ...scoped,
    acquire: work(({ client }, ...rest) => client.withReadLock(NAME, ...rest)),
    block: writeLock,
  },
  {
    title: "withWriteLock",
    ...scoped,
    acquire: work(({ client }, ...rest) => client.withWriteLock(NAME, ...rest)),
  },
  {
    title: "withSemaphore",
    ...scoped,
    acquire: work(({ client }, ...rest) => client.withSemaphore(NAME, 1, ...rest)),
  },
  {
    title: "withLeadership",
    ...scoped,
    acquire: work(({ client }, task, options) =>
      client.withLeadership(NAME, (signal, _election, fence) => task(signal, fence), options),
    ),
  },
  {
    title: "LeaderLatch",
    isSessionless: true,
    reacquires: true,
    acquire: async ({ client, ttlSeconds }, options) => {
      const latch = new LeaderLatch(client, NAME, { ttlSeconds });
      try {
        const signal = await latch.lead(options);
        return {
          isHeld: () => latch.isLeader,
          signal,
          fence: latch.fence,
          release: (limits) => latch.close(limits),
          disposable: latch,
        };
      } catch (error) {
        await latch.close();
        throw error;
      }
    },
  },
  {
    title: "Group.join",
    isSessionless: true,
    reacquires: true,
    acquire: async ({ client, ttlSeconds }, options) => {
      const member = await new Group(client, NAME).join("me", { ...options, ttlSeconds });
      const lost = new AbortController();
      member.onChange((isMember) => isMember || lost.abort());
      return {
        isHeld: () => member.isMember,
        signal: lost.signal,
        release: (limits) => member.leave(limits),
        disposable: member,
      };
    },
  },
];

export const HOLDERS: readonly Recipe[] = [
  ...EXCLUSIVE,
  { title: "DoubleBarrier", acquire: enter(1) },
  {
    title: "Queue.process",
    runsWork: true,
    acquire: async (actor) => {
      await new Queue(actor.session, NAME).add("item");
      return processItem(actor);
    },
  },
];

export const WAITERS: readonly Recipe[] = [
  ...EXCLUSIVE,
  {
    title: "Barrier",
    isSessionless: true,
    acquire: ({ client }, options) =>
      new Barrier(client, NAME).wait(options).then(() => nothingHeld()),
    block: async ({ client }) => {
      await new Barrier(client, NAME).hold();
      return nothingHeld(() => new Barrier(client, NAME).release());
    },
  },
  {
    title: "DoubleBarrier",
    acquire: enter(2),
    block: (actor) => Promise.resolve(nothingHeld(async () => (await enter(2)(actor)).release())),
  },
  {
    title: "Queue.take",
    acquire: ({ session }, options) =>
      new Queue(session, NAME).take(options).then(() => nothingHeld()),
    block: addLater,
  },
  { title: "Queue.process", acquire: processItem, block: addLater },
];

export async function createActor(
  root: Client,
  { title }: Recipe,
  ttlSeconds: number,
): Promise<Actor> {
  const client = root.namespace(`${title}:`);
  return { client, session: await client.session({ ttlSeconds }), ttlSeconds };
}
