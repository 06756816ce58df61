/**
 * Records the creation site of every resource that can keep this process alive: sockets, servers, timers, threads and
 * child processes. Node.js itself reports only their types. Import this module before the code that creates them.
 */
import { createHook } from "node:async_hooks";
import { relative, sep } from "node:path";
import { beforeEach } from "node:test";

interface Handle {
  hasRef(): boolean;
  unref(): void;
}

interface TrackedHandle {
  readonly kind: string;
  readonly handle: Handle;
  readonly createdAt: { readonly stack?: string };
  readonly test: string;
}

/** The test runner's internal record of a test. Its location is set shortly after the record is created. */
interface TestRecord {
  readonly name?: string;
  readonly loc?: { readonly file?: string };
}

/** Resource types that are created in large numbers and complete on their own. */
const SHORT_LIVED = new Set([
  "PROMISE",
  "TickObject",
  "Immediate",
  "FSREQCALLBACK",
  "FSREQPROMISE",
]);
const STACK_LINES = 20;
const root = `${process.cwd()}${sep}`;
const tracked = new Map<number, TrackedHandle>();
const tests: TestRecord[] = [];
let current = "";

beforeEach((t) => {
  current = t.name;
});

function isHandle(resource: object): resource is Handle {
  return "hasRef" in resource && "unref" in resource;
}

function captureStack(): { readonly stack?: string } {
  const previousLimit = Error.stackTraceLimit;
  Error.stackTraceLimit = STACK_LINES;
  // An error formats its stack only when it is read, unlike `Error.captureStackTrace`.
  const site = new Error();
  Error.stackTraceLimit = previousLimit;
  return site;
}

const hook = createHook({
  init(id, kind, _trigger, resource) {
    if (SHORT_LIVED.has(kind)) return;
    if (kind === "Test") tests.push(resource);
    if (!isHandle(resource)) return;
    tracked.set(id, { kind, handle: resource, createdAt: captureStack(), test: current });
  },
  destroy(id) {
    tracked.delete(id);
  },
}).enable();

/** For a suite with so many promises and timers that tracking them would take most of its time. */
export function stopTrackingHandles(): void {
  hook.disable();
  tracked.clear();
}

/**
 * Returns the stack frames in our own code as `path:line`, innermost first. Empty if the event loop created
 * the resource.
 */
function projectFrames(stack: string): string[] {
  return [...stack.matchAll(/(?:file:\/\/)?(\/[^\s():]+):(\d+):\d+/g)]
    .filter(([, file = ""]) => file.startsWith(root) && !file.includes("node_modules"))
    .map(([, file = "", line]) => `${relative(root, file)}:${line}`)
    .filter((site) => !site.startsWith("test/harness/"));
}

/** Formats a test's name and file. Defaults to the current test. */
export function currentTest(name: string = current): string {
  const file = tests.find((test) => test.name === name)?.loc?.file;
  return file === undefined ? `"${name}"` : `"${name}" in ${relative(root, file)}`;
}

function referencedHandles(): TrackedHandle[] {
  const output: unknown[] = [process.stdout, process.stderr].map((stream) =>
    Reflect.get(stream, "_handle"),
  );
  return [...tracked.values()].filter(({ handle }) => handle.hasRef() && !output.includes(handle));
}

/** Returns one line for each resource that keeps the process alive: its type, its test, and where it was created. */
export function openHandles(): string[] {
  return referencedHandles().map(({ kind, createdAt, test }) => {
    const frames = projectFrames(createdAt.stack ?? "");
    const calls = frames.length === 0 ? "" : `, created at ${frames.join(" < ")}`;
    return `${kind} of ${currentTest(test)}${calls}`;
  });
}

/** Unrefs the open resources so that the process can exit. */
export function releaseHandles(): void {
  for (const { handle } of referencedHandles()) handle.unref();
}
