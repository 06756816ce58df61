/** The fields of a Pod that the emulated kubelet reads. */

export interface Metadata {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly deletionTimestamp?: string;
  readonly deletionGracePeriodSeconds?: number;
}

export interface Probe {
  readonly httpGet?: {
    readonly host?: string;
    readonly path: string;
    readonly port: string | number;
  };
  readonly exec?: { readonly command: readonly string[] };
  readonly initialDelaySeconds?: number;
  readonly periodSeconds?: number;
  readonly timeoutSeconds?: number;
  readonly failureThreshold?: number;
}

export interface Reference {
  readonly name: string;
  readonly optional?: boolean;
}

export interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly configMapKeyRef?: Reference & { readonly key: string };
    readonly secretKeyRef?: Reference & { readonly key: string };
  };
}

export interface ContainerSpec {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly Variable[];
  readonly envFrom?: readonly {
    readonly configMapRef?: Reference;
    readonly secretRef?: Reference;
  }[];
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
  readonly lifecycle?: { readonly preStop?: Pick<Probe, "exec"> };
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
  readonly volumeMounts?: readonly {
    readonly name: string;
    readonly mountPath: string;
    readonly readOnly?: boolean;
  }[];
  readonly securityContext?: { readonly readOnlyRootFilesystem?: boolean };
}

export interface Volume {
  readonly name: string;
  readonly emptyDir?: object;
  readonly hostPath?: { readonly path: string; readonly type?: string };
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: {
    readonly secretName: string;
    readonly optional?: boolean;
    readonly defaultMode?: number;
  };
}

export interface Pod {
  readonly metadata: Metadata;
  readonly spec: {
    readonly containers: readonly ContainerSpec[];
    readonly volumes?: readonly Volume[];
    readonly hostname?: string;
    readonly hostNetwork?: boolean;
    readonly nodeName?: string;
    readonly restartPolicy?: "Always" | "OnFailure" | "Never";
    readonly securityContext?: {
      readonly runAsUser?: number;
      readonly runAsGroup?: number;
      readonly fsGroup?: number;
    };
  };
}

/** The node's resources, and the API objects that a pod can refer to. A static pod needs only `hostPath`. */
export interface PodResources {
  /** Maps a path on the emulated node to a directory of this host. */
  readonly hostPath?: (path: string) => string;
  /** Resolves to the directory of a PersistentVolumeClaim. */
  readonly claim?: (name: string) => Promise<string>;
  /** Resolves to the decoded data of an object, or to undefined if it does not exist. */
  readonly data?: (
    kind: "configmaps" | "secrets",
    name: string,
  ) => Promise<Readonly<Record<string, string>> | undefined>;
  /** The path of the pod's /etc/resolv.conf. */
  readonly resolvConf?: string;
}

/** Reads an object's data. Throws if the object is missing and not optional. */
export async function readData(
  resources: PodResources,
  kind: "configmaps" | "secrets",
  { name, optional }: { readonly name: string; readonly optional?: boolean | undefined },
): Promise<Readonly<Record<string, string>>> {
  const data = await resources.data?.(kind, name);
  if (data === undefined && optional !== true) throw new Error(`${kind}/${name} not found`);
  return data ?? {};
}
