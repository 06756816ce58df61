import { createRequire } from "node:module";
import type * as Koffi from "koffi";

let loaded: { readonly koffi: typeof Koffi | undefined } | undefined;

/** Returns the module that calls the C library, or undefined if it is unavailable. The first call takes about 20 ms. */
export function loadKoffi(): typeof Koffi | undefined {
  if (process.platform === "win32") return undefined;
  try {
    loaded ??= { koffi: createRequire(import.meta.url)("koffi") as typeof Koffi };
  } catch {
    // The dependency is optional.
    loaded = { koffi: undefined };
  }
  return loaded.koffi;
}

export const isKoffiLoaded = (): boolean => loaded !== undefined;
