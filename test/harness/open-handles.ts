/**
 * Records the creation site of every resource that can keep this process alive: sockets, servers, timers,
 * threads and child processes. Node.js itself reports only their types. Import this module before the code
 * that creates them.
 */
import { createHook } from "node:async_hooks";
import { relative, sep } from "node:path";
import { beforeEach } from "node:test";

interface Handle {
  hasRef(): boolean;
  unref(): void;
}

interface Origin {
  readonly kind: string;
  readonly handle: Handle;
  readonly made: { readonly stack?: string };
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
const origins = new Map<number, Origin>();
const tests: TestRecord[] = [];
let current = "";

beforeEach((t) => {
  current = t.name;
});

function isHandle(resource: object): resource is Handle {
  return "hasRef" in resource && "unref" in resource;
}

function placeOfCall(): { readonly stack?: string } {
  const usual = Error.stackTraceLimit;
  Error.stackTraceLimit = STACK_LINES;
  const place = {};
  Error.captureStackTrace(place, placeOfCall);
  Error.stackTraceLimit = usual;
  return place;
}

createHook({
  init(id, kind, _trigger, resource) {
    if (SHORT_LIVED.has(kind)) return;
    if (kind === "Test") tests.push(resource);
    if (!isHandle(resource)) return;
    origins.set(id, { kind, handle: resource, made: placeOfCall(), test: current });
  },
  destroy(id) {
    origins.delete(id);
  },
}).enable();

/**
 * Returns the stack frames in our own code as `path:line`, innermost first. Empty if the event loop created
 * the resource.
 */
function ownPlaces(stack: string): string[] {
  return [...stack.matchAll(/(?:file:\/\/)?(\/[^\s():]+):(\d+):\d+/g)]
    .filter(([, file = ""]) => file.startsWith(root) && !file.includes("node_modules"))
    .map(([, file = "", line]) => `${relative(root, file)}:${line}`)
    .filter((place) => !place.startsWith("test/harness/"));
}

/** Returns the current test's name and file. */
export function currentTest(name: string = current): string {
  const file = tests.find((one) => one.name === name)?.loc?.file;
  return file === undefined ? `"${name}"` : `"${name}" in ${relative(root, file)}`;
}

function open(): Origin[] {
  const output: unknown[] = [process.stdout, process.stderr].map((stream) =>
    Reflect.get(stream, "_handle"),
  );
  return [...origins.values()].filter(({ handle }) => handle.hasRef() && !output.includes(handle));
}

/**
 * Returns one line for each resource that keeps the process alive: its type, its test, and where it was
 * created.
 */
export function openHandles(): string[] {
  return open().map(({ kind, made, test }) => {
    const places = ownPlaces(made.stack ?? "");
    const calls = places.length === 0 ? "" : `, created at ${places.join(" < ")}`;
    return `${kind} of ${currentTest(test)}${calls}`;
  });
}

/** Unrefs the open resources so that the process can exit. */
export function releaseHandles(): void {
  for (const { handle } of open()) handle.unref();
}
