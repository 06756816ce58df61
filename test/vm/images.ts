/** Builds deploy/Dockerfile with the guest's Docker. The guest reaches no registry, so it imports the base image. */
import { join } from "node:path";
import { IMAGE_DIR } from "./disk-image.ts";
import type { Guest } from "./guest.ts";
import { onHost } from "./on-host.ts";
import { step } from "./step.ts";

const root = join(import.meta.dirname, "../..");

export async function copyBuildInputs(archive: string, files: string): Promise<void> {
  await onHost(
    `cp ${IMAGE_DIR}/base.tar .; mkdir -p context/release
cp '${archive}' context/release; cp -r ${root}/deploy ${root}/.dockerignore context`,
    { cwd: files },
  );
}

export async function startDocker(guest: Guest): Promise<void> {
  await step("start Docker", () => guest.sh("systemctl start docker"));
  await step("import the base image", () => guest.sh("docker import base.tar debian:trixie-slim"));
}

export async function buildImage(guest: Guest, target: string, tag: string): Promise<void> {
  const args = "--build-arg FROM_RELEASE=1 --build-arg BUILD_IMAGE=debian:trixie-slim";
  await step(`build the target ${target}`, () =>
    guest.sh(
      `cd context; docker build -f deploy/Dockerfile ${args} --target ${target} -t ${tag} .`,
    ),
  );
}
