/** A grpc-js resolver that varies the first address of a name. grpc-js itself always prefers the same one. */
import type { ChannelOptions, experimental } from "@grpc/grpc-js";
import type { GrpcJs } from "./grpc-js.ts";

export interface Rotation {
  /** The index of the first address to try, modulo their number. */
  readonly offset: number;
  /** An address that has failed, and is tried last. */
  readonly failed: string | undefined;
  readonly onResolved: (addresses: readonly string[]) => void;
}

const SCHEME = "kvorum-dns";
const OPTION = "kvorum.rotation";

function hostOf({ addresses: [address] }: experimental.Endpoint): string {
  return address !== undefined && "host" in address ? address.host : "";
}

/** Sorts first, because a DNS server that rotates its records could cancel out the offset. */
function rotate(
  endpoints: experimental.Endpoint[],
  { offset, failed }: Rotation,
): experimental.Endpoint[] {
  const sorted = endpoints.toSorted((a, b) => (hostOf(a) < hostOf(b) ? -1 : 1));
  const others = sorted.filter((endpoint) => hostOf(endpoint) !== failed);
  const last = sorted.filter((endpoint) => hostOf(endpoint) === failed);
  return [...others.splice(offset % Math.max(1, others.length)), ...others, ...last];
}

function register({ experimental: { createResolver, registerResolver } }: GrpcJs): void {
  class RotatingResolver implements experimental.Resolver {
    readonly #dns: experimental.Resolver;

    constructor(
      target: experimental.GrpcUri,
      listener: experimental.ResolverListener,
      options: ChannelOptions,
    ) {
      const rotation = options[OPTION] as Rotation;
      const onResult: experimental.ResolverListener = (result, ...rest) => {
        if (!result.ok) return listener(result, ...rest);
        rotation.onResolved(result.value.map(hostOf));
        return listener({ ok: true, value: rotate(result.value, rotation) }, ...rest);
      };
      this.#dns = createResolver({ ...target, scheme: "dns" }, onResult, options);
    }

    static getDefaultAuthority({ path }: experimental.GrpcUri): string {
      return path;
    }

    updateResolution(): void {
      this.#dns.updateResolution();
    }

    destroy(): void {
      this.#dns.destroy();
    }
  }
  registerResolver(SCHEME, RotatingResolver);
}

/** Converts a `dns:` target. It keeps its name, against which TLS verifies the server. */
export function rotateTarget(
  grpc: GrpcJs,
  target: string,
  rotation: Rotation,
): { readonly target: string; readonly channelOptions: ChannelOptions } {
  register(grpc);
  return { target: target.replace(/^dns:/, `${SCHEME}:`), channelOptions: { [OPTION]: rotation } };
}
