/**
 * A Kubernetes cluster whose only node is a guest, with a kubelet, kube-proxy and the CNI bridge plugin. The control
 * plane and CoreDNS run outside the guest, at full speed.
 */
import assert from "node:assert/strict";
import { copyFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { installHelm } from "../deploy/helm/helm.ts";
import { ControlPlane } from "../deploy/kubelet/control-plane.ts";
import { startCommand } from "../harness/run-command.ts";
import { findKubeApiserver, findKubectl, findProgram } from "../soak/kube-apiserver.ts";
import type { Guest } from "./guest.ts";
import { onHost } from "./on-host.ts";
import { findKubelet } from "./static-pod.ts";

const HOST = "10.0.0.254";
const POD_RANGE = "10.244.0.0/24";
const SERVICE_RANGE = "10.96.0.0/24";

const findCoredns = () => findProgram("COREDNS", "coredns", "coredns");

/** Resolves to the directories of Kubernetes' programs, which the first call installs. */
export async function installKubernetes(): Promise<string[]> {
  const finders = [findKubeApiserver, findKubectl, findKubelet, findCoredns, installHelm];
  const directories = [];
  for (const find of finders) {
    directories.push(dirname((await find()) ?? assert.fail("micromamba has failed")));
  }
  return directories;
}

/** Starts the control plane, and writes the node's programs and configuration to `files`. */
export async function startControlPlane(files: string): Promise<ControlPlane> {
  const api = new ControlPlane();
  await api.start((await findKubeApiserver())!, SERVICE_RANGE, HOST);
  // These are the settings of kubeadm's Corefile that affect names in the cluster.
  const corefile = `. {
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ${api.kubeconfig} test
    pods insecure
    ttl 30
  }
  cache 30
}`;
  writeFileSync(join(files, "Corefile"), corefile);
  const dns = startCommand((await findCoredns())!, ["-conf", join(files, "Corefile")]);
  for (const stream of [dns.stdout, dns.stderr]) stream?.resume();

  const kubelet = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    cgroupDriver: "systemd",
    clusterDNS: [HOST],
    clusterDomain: "cluster.local",
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
  };
  const ipam = { type: "host-local", subnet: POD_RANGE, routes: [{ dst: "0.0.0.0/0" }] };
  const bridge = { type: "bridge", isGateway: true, hairpinMode: true, ipam };
  const network = { cniVersion: "1.0.0", name: "pods", plugins: [bridge] };
  writeFileSync(join(files, "kubelet.yaml"), JSON.stringify(kubelet));
  writeFileSync(join(files, "pods.conflist"), JSON.stringify(network));
  copyFileSync(api.kubeconfig, join(files, "kubeconfig"));
  const programs = dirname(await findKubelet());
  await onHost(`cp ${programs}/kubelet ${programs}/kube-proxy ${files}`);
  return api;
}

/** Joins the guest to the cluster. Its containerd must be running. */
export async function joinNode(guest: Guest): Promise<void> {
  await onHost(`ip route add ${POD_RANGE} via ${guest.address}`);
  await guest.sh(`modprobe br_netfilter; sysctl -qw net.ipv4.ip_forward=1; iptables -P FORWARD ACCEPT
mkdir -p /etc/cni/net.d /opt/cni; ln -s /usr/lib/cni /opt/cni/bin; cp pods.conflist /etc/cni/net.d
start() { systemd-run --unit=$1 -p Restart=always /mnt/files/$1 --kubeconfig=/mnt/files/kubeconfig $2 $3; }
start kubelet --config=/mnt/files/kubelet.yaml --node-ip=${guest.address}
start kube-proxy --cluster-cidr=${POD_RANGE}`);
}

/** Creates empty local volumes on the guest. Unlike hostPath volumes, they get the pod's fsGroup, as CSI volumes do. */
export async function createVolumes(api: ControlPlane, guest: Guest, count: number): Promise<void> {
  const onGuest = { key: "kubernetes.io/hostname", operator: "In", values: [guest.name] };
  for (let index = 0; index < count; index++) {
    const path = `/volumes/${index}`;
    await guest.sh(`mkdir -p ${path}`);
    await api.call("POST", "/api/v1/persistentvolumes", {
      metadata: { name: `local-${index}` },
      spec: {
        accessModes: ["ReadWriteOnce"],
        capacity: { storage: "10Gi" },
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onGuest] }] } },
      },
    });
  }
}
