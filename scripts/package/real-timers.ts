/**
 * Replaces these globals in the libraries' bundles. They are captured at load, and from outside any sandbox, so that a
 * test's fake timers stop neither Raft nor a lease's renewal. Jest's jsdom environment lacks the text codecs,
 * and has signals that Node's modules reject.
 */
import { mainRealm as main } from "./main-realm.ts";

const timers = process.getBuiltinModule("node:timers");

export const {
  clearImmediate,
  clearInterval,
  clearTimeout,
  setImmediate,
  setInterval,
  setTimeout,
} = timers;
export const { performance } = process.getBuiltinModule("node:perf_hooks");
export const { AbortController, AbortSignal, Date, queueMicrotask, TextDecoder, TextEncoder } =
  main;
const nextTick = main.process.nextTick.bind(main.process);
export { nextTick as "process.nextTick" };
