/** Runs the control planes that kubeadm generates on the image's target `etcd`. No manifest is modified. */
import assert from "node:assert/strict";
import { copyFileSync, cpSync, renameSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../../harness/wait-for.ts";
import { ContainerHost, type Image, newVolume } from "../containers.ts";
import { checkNamespaceRecovery } from "./namespace-recovery.ts";
import { ControlPlaneNode, LONG_WAIT, outputOf } from "./node.ts";
import { findPrograms } from "./programs.ts";

const DATA = "/var/lib/etcd";
const STACKED = { local: { imageRepository: "example.test/kvorum", imageTag: "3.7.1-0.4.0" } };

export async function kubeadmSkipReason(): Promise<string | undefined> {
  return (await findPrograms()) === undefined
    ? "needs micromamba to install Kubernetes"
    : undefined;
}

type AddNode = () => Promise<ControlPlaneNode>;

async function withNodes(
  image: Image,
  work: (add: AddNode, host: ContainerHost) => Promise<void>,
): Promise<void> {
  const programs = (await findPrograms())!;
  const host = await ContainerHost.start(image);
  const nodes: ControlPlaneNode[] = [];
  const add: AddNode = async () => {
    nodes.push(
      new ControlPlaneNode(host, programs, `cp${nodes.length + 1}`, await host.createNetwork()),
    );
    return nodes.at(-1)!;
  };
  try {
    await work(add, host);
  } finally {
    for (const node of nodes) await node.dispose();
    host.kill();
  }
}

/** Follows the manual's migration: every member is restored from one snapshot with the image's etcdutl. */
async function restoreAll(nodes: readonly ControlPlaneNode[]): Promise<void> {
  const peerUrl = ({ network }: ControlPlaneNode): string => `https://${network.address}:2380`;
  const cluster = nodes.map((node) => `${node.name}=${peerUrl(node)}`).join();
  const first = nodes[0]!;
  await first.stop("kube-apiserver");
  await first.etcdctl(`snapshot save ${DATA}/backup.db`);
  for (const node of nodes.slice(1)) {
    copyFileSync(join(first.root, DATA, "backup.db"), join(node.root, DATA, "backup.db"));
  }
  for (const node of nodes) {
    const restore = `etcdutl snapshot restore ${DATA}/backup.db --data-dir ${DATA}/new --name ${node.name}
      --initial-cluster ${cluster} --initial-advertise-peer-urls ${peerUrl(node)}
      --bump-revision 1000000000 --mark-compacted`;
    outputOf(await node.etcd.exec(restore.split(/\s+/)));
  }
  for (const { etcd, root } of nodes) {
    await etcd.terminate();
    assert.equal(etcd.exitCodes.at(-1), 0, etcd.log());
    renameSync(join(root, DATA), join(root, `${DATA}.old`));
    renameSync(join(root, `${DATA}.old/new`), join(root, DATA));
  }
  await Promise.all(nodes.map((node) => node.startEtcd()));
  await first.startApiServer();
}

function checkStacked(image: Image): Promise<void> {
  return withNodes(image, async (add) => {
    const first = await add();
    await first.init(STACKED);
    await first.startEtcd();
    await first.startApiServer();
    await first.kubeadm("init phase upload-config all");
    await first.kubeadm("init phase bootstrap-token");
    await first.createMirrorPod(first);
    const nodes = [first, await add(), await add()];
    for (const node of nodes.slice(1)) {
      await node.join(first);
      await first.createMirrorPod(node);
    }
    const members = await first.etcdctl("member list");
    assert.equal(members.match(/, started, cp\d, .*, false$/gm)?.length, 3, members);
    for (const { etcd, name } of nodes) {
      assert.deepEqual(etcd.exitCodes, [], etcd.log());
      assert.ok(await etcd.check(etcd.pod.spec.containers[0]!.livenessProbe!));
      await etcd.crash();
      await waitFor(() => first.kubectl(`apply -f -`, configMap(name)), "a write", LONG_WAIT);
      await waitFor(() => etcd.isReady, `${name} to be ready again`, LONG_WAIT);
    }
    await restoreAll(nodes);
    assert.equal(
      await first.kubectl("get configmaps -o name"),
      nodes.map(({ name }) => `configmap/${name}\n`).join(""),
    );
  });
}

function configMap(name: string): object {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { name } };
}

function checkRecovery(image: Image): Promise<void> {
  return withNodes(image, async (add) => {
    const node = await add();
    await node.init(STACKED);
    await node.startEtcd();
    await node.startApiServer();
    await checkNamespaceRecovery(node);
  });
}

/** The member has mTLS and auth from `kvorum init`, and the API server gets the manual's user. */
function checkExternal(image: Image): Promise<void> {
  return withNodes(image, async (add, host) => {
    const [node, network, tls] = [await add(), await host.createNetwork(), newVolume("0:0")];
    const member = host.run({
      name: "m1",
      network,
      env: { HOME: "/root" },
      volumes: { "/out": tls },
      command: ["kvorum", "init", "--start", `--advertise-address=${network.address}`],
    });
    const ctl = async (command: string): Promise<string> =>
      outputOf(await member.exec(["kvorumctl", ...command.split(" ")]));
    await waitFor(
      () => member.log().includes("ready to serve client requests"),
      "the member",
      LONG_WAIT,
    );
    await waitFor(() => ctl("user add kubernetes --no-password"), "the user", LONG_WAIT);
    await ctl("user grant-role kubernetes root");
    await ctl("cert issue kubernetes --output-dir /out/tls --ttl 365d");
    const directory = "/etc/kubernetes/pki/kvorum";
    cpSync(join(tls, "tls"), join(node.root, directory), { recursive: true });
    await node.init({
      external: {
        endpoints: [`https://${network.address}:2379`],
        caFile: `${directory}/ca.pem`,
        certFile: `${directory}/kubernetes.pem`,
        keyFile: `${directory}/kubernetes-key.pem`,
      },
    });
    await node.startApiServer();
    await node.kubectl("apply -f -", configMap("external"));
    assert.match(
      await ctl("history /registry/configmaps/default/external"),
      /created.*\(kubernetes, /,
    );
  });
}

export const KUBEADM_SCENARIOS = {
  stacked: checkStacked,
  external: checkExternal,
  recovery: checkRecovery,
};
