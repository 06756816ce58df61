/** Builds deploy/Dockerfile with the guest's Docker. The guest reaches no registry, so it imports the base image. */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { IMAGE_DIR } from "./disk-image.ts";
import { type Guest, withGuests } from "./guest.ts";
import { onHost } from "./on-host.ts";
import { step } from "./step.ts";

const root = join(import.meta.dirname, "../..");

/** This name resolves nowhere. A kubelet finds the images in containerd. */
export const REPOSITORY = "images.invalid";
export const IMAGES = {
  kvorum: `${REPOSITORY}/kvorum:test`,
  dropIn: `${REPOSITORY}/etcd:kvorum`,
  /** Debian's etcd stands in for etcd's image. Its default command is `sleep`, so it also serves as a pod's sandbox. */
  etcd: `${REPOSITORY}/etcd:3.5.16-0`,
} as const;

export async function copyBuildInputs(archive: string, files: string): Promise<void> {
  await onHost(
    `cp ${IMAGE_DIR}/base.tar .; mkdir -p context/release
cp '${archive}' context/release; cp -r ${root}/deploy ${root}/.dockerignore context`,
    { cwd: files },
  );
}

async function startDocker(guest: Guest): Promise<void> {
  await step("start Docker", () => guest.sh("systemctl start docker"));
  await step("import the base image", () => guest.sh("docker import base.tar debian:trixie-slim"));
}

async function buildImage(guest: Guest, target: string, tag: string): Promise<void> {
  const args = "--build-arg FROM_RELEASE=1 --build-arg BUILD_IMAGE=debian:trixie-slim";
  await step(`build the target ${target}`, () =>
    guest.sh(
      `cd context; docker build -f deploy/Dockerfile ${args} --target ${target} -t ${tag} .`,
    ),
  );
}

function savedImagesPath(archive: string): string {
  const hash = createHash("sha256");
  for (const input of [archive, join(root, "deploy/Dockerfile")]) hash.update(readFileSync(input));
  return join(IMAGE_DIR, `../images-${hash.digest("hex").slice(0, 12)}.tar`);
}

/** Builds `IMAGES`, and saves them outside the guest for other scenarios. */
export async function buildImages(guest: Guest, archive: string): Promise<void> {
  await startDocker(guest);
  await buildImage(guest, "kvorum", IMAGES.kvorum);
  await buildImage(guest, "etcd", IMAGES.dropIn);
  await step("build an image of Debian's etcd", () =>
    guest.sh(`dpkg -x /opt/debs/etcd-server*.deb /opt/etcd
printf 'FROM debian:trixie-slim\\nCOPY etcd /usr/bin\\nCMD ["sleep", "infinity"]' |
  docker build -t ${IMAGES.etcd} -f - /opt/etcd/usr/bin`),
  );
  const path = savedImagesPath(archive);
  const save = `${guest.dir}/ssh ${guest.address} docker save ${Object.values(IMAGES).join(" ")}`;
  await step("save the images", () =>
    onHost(`${save} >${path}.partial; mv ${path}.partial ${path}`),
  );
}

/** Returns a `docker save` archive of `IMAGES`. Builds it in a guest, unless an earlier scenario has. */
export async function savedImages(archive: string): Promise<string> {
  const path = savedImagesPath(archive);
  if (existsSync(path)) return path;
  const files = makeTempDir("files");
  await copyBuildInputs(archive, files);
  await withGuests(1, files, (guest) => buildImages(guest, archive));
  return path;
}

/** Starts containerd for a kubelet, with the images of the guest's file images.tar. */
export async function loadImages(guest: Guest): Promise<void> {
  await guest.sh(`cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${IMAGES.etcd}"
containerd.runtimes.runc = { runtime_type = "io.containerd.runc.v2", options = { SystemdCgroup = true } }
END
systemctl start containerd
ctr -n k8s.io images import images.tar`);
}
