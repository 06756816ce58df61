import { createRequire } from "node:module";
import type { crc32c as NativeCrc32c } from "@node-rs/crc32";
import { setNativeCrc32c } from "../lib/crc32c.ts";

let isLoadAttempted = false;

/**
 * Enables hardware-accelerated checksums of large buffers, if the optional library is installed. Loading the
 * library takes milliseconds, so only checksum-heavy work calls this.
 */
export function useNativeChecksums(): void {
  if (isLoadAttempted) return;
  isLoadAttempted = true;
  try {
    const load = createRequire(import.meta.url);
    const { crc32c } = load("@node-rs/crc32") as {
      crc32c: typeof NativeCrc32c;
    };
    // The library's types require a `Buffer`, but it accepts any `Uint8Array`.
    setNativeCrc32c((bytes, seed) => crc32c(bytes as Buffer, seed));
  } catch {
    // The library is not available on this system; use the JavaScript implementation.
  }
}
