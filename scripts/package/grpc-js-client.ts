/**
 * Replaces the client's `grpc-js-library.ts` in the bundles of kvorumctl and the client. The index of grpc-js would also
 * load the server, and load balancers that only a service config can select. The client disables service configs.
 */
import { ChannelCredentials } from "@grpc/grpc-js/build/src/channel-credentials.js";
// grpc-js has an import cycle, which its index enters at this module.
import "@grpc/grpc-js/build/src/channel.js";
import { Client } from "@grpc/grpc-js/build/src/client.js";
import { ConnectivityState } from "@grpc/grpc-js/build/src/connectivity-state.js";
import { setup as registerPickFirst } from "@grpc/grpc-js/build/src/load-balancer-pick-first.js";
import { Metadata } from "@grpc/grpc-js/build/src/metadata.js";
import { createResolver, registerResolver } from "@grpc/grpc-js/build/src/resolver.js";
import { setup as registerDns } from "@grpc/grpc-js/build/src/resolver-dns.js";
import { setup as registerIp } from "@grpc/grpc-js/build/src/resolver-ip.js";
import { setup as registerUnix } from "@grpc/grpc-js/build/src/resolver-uds.js";
import type { GrpcJs } from "../../packages/client/src/transport/grpc-js.ts";

registerDns();
registerUnix();
registerIp();
registerPickFirst();

export const grpc: GrpcJs = {
  Client,
  Metadata,
  connectivityState: ConnectivityState,
  credentials: ChannelCredentials,
  experimental: { createResolver, registerResolver },
};
