import type { CommandSpec } from "../../grammar/command-spec.ts";

const overrides = (name: string) =>
  ({
    name,
    kind: "string",
    usage: "new value of the local member's flag, if it does not follow from the address",
  }) as const;

export const move: CommandSpec = {
  name: "move",
  use: "move <member>=<address>... --data-dir <directory>",
  short: "Change the addresses of members, keeping their data",
  long: `Change the addresses of one member or all. An address is an IP address, a host name or a peer URL. Run the same
command on the host of each member that moves and, if the cluster issues its certificates, on a signer's host. Then
restart each moved member once its host has the new address. It gets its certificate and updates the member list.

The command needs no credentials and no quorum, and works before or after the addresses change, with the member
running or stopped. It updates the member's saved URLs and the endpoints of the current context. It is safe to rerun;
to correct or cancel a move, rerun it with the right address.`,
  example: `  # On the hosts of m2 and of a signer
  kvorumctl member move m2=10.0.1.2 --data-dir /var/lib/kvorum/data

  # On every host, after the whole network was renumbered
  kvorumctl member move m1=10.0.1.1 m2=10.0.1.2 m3=10.0.1.3 --data-dir /var/lib/kvorum/data`,
  extension: true,
  flags: [
    { name: "data-dir", kind: "string", usage: "data directory of the member on this host" },
    { name: "wal-dir", kind: "string", usage: "its write-ahead log, if that is elsewhere" },
    {
      name: "allow-plaintext",
      kind: "bool",
      usage: "permit a peer URL to change from https to http",
    },
    ...["listen-client-urls", "advertise-client-urls", "listen-peer-urls"].map(overrides),
  ],
  load: async () => (await import("./member-move.ts")).memberMove,
};
