/** Provides container images, built either from deploy/Dockerfile or from the host's root file system. */
import { chmodSync, copyFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import type { Image } from "./containers.ts";
import { buildImage, imageSettings } from "./dockerfile.ts";

const root = join(import.meta.dirname, "../..");

/** Uses the host's root file system, with this repository's binaries in PATH. Needs no build. */
export function hostAsImage(): Image {
  const binDir = makeTempDir("programs");
  chmodSync(binDir, 0o755);
  copyFileSync(process.execPath, join(binDir, "node"));
  for (const name of ["kvorum", "kvorumctl"]) {
    symlinkSync(`/opt/kvorum/bin/${name}`, join(binDir, name));
  }
  return {
    root: "/",
    settings: imageSettings(),
    mounts: { "/opt/kvorum": root, "/usr/local/bin": binDir },
  };
}

/** Builds the image from deploy/Dockerfile. Takes minutes, and downloads Debian and npm packages. */
export async function dockerfileImage(target?: "etcd"): Promise<Image> {
  return { root: await buildImage(target), settings: imageSettings(target), mounts: {} };
}
