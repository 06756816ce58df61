import type { CommandDeclaration } from "../../../grammar/command-spec.ts";

const ON_HOSTS = `The command after -- must start kvorumctl on a member's host, with access to its data directory, and pass on stdin.
{name}, {host} and {id} are replaced as in "cluster roll". Omit it if all members run on this host. Every member must be
running. The mode takes effect when a member restarts. If the command is interrupted, run it again.`;

const allow: CommandDeclaration = {
  use: "allow [options] [-- <command> [args...]]",
  short: "Give the members certificates, and accept TLS beside plaintext",
  long: `Make the members accept both mTLS and plaintext on their client and peer ports. By default, create a CA on one
member's host, a certificate for each member, and a context for the user root. No private key leaves the host that
generated it. After "cluster tls require", this command reopens the plaintext ports.

${ON_HOSTS}`,
  example: `  kvorumctl cluster tls allow -- ssh {host} sudo kvorumctl`,
  flags: [
    {
      name: "admin-context",
      kind: "string",
      default: "kvorum",
      usage: "name of the context to create for root",
    },
    {
      name: "cert-file",
      kind: "string",
      usage: "absolute path of your own certificate on each host, which may contain {name}",
    },
    { name: "key-file", kind: "string", usage: "absolute path of its key" },
    {
      name: "trusted-ca-file",
      kind: "string",
      usage: "absolute path of the CAs that issue members' and clients' certificates",
    },
  ],
  load: async () => (await import("./allow.ts")).tlsAllow,
};

const requireTls: CommandDeclaration = {
  use: "require [options] [-- <command> [args...]]",
  short: "Close the plaintext ports",
  long: `Make the members accept only mTLS. The command refuses while a member or a client still uses plaintext, and must
itself connect with TLS.

${ON_HOSTS}`,
  example: `  kvorumctl cluster tls require -- ssh {host} sudo kvorumctl`,
  flags: [
    {
      name: "observe",
      kind: "duration",
      unit: "seconds",
      default: 30e9,
      usage: "how long to watch for plaintext clients",
    },
    { name: "force", kind: "bool", usage: "proceed even if clients still use plaintext" },
  ],
  load: async () => (await import("./require.ts")).tlsRequire,
};

const off: CommandDeclaration = {
  use: "off [-- <command> [args...]]",
  short: "Go back to plaintext only",
  long: `Undo "cluster tls allow". The command refuses while a peer URL uses TLS, and must itself connect without TLS. The CA
stays in the data directories, so client certificates are valid again after the next "cluster tls allow".

${ON_HOSTS}`,
  example: `  kvorumctl cluster tls off -- ssh {host} sudo kvorumctl`,
  load: async () => (await import("./off.ts")).tlsOff,
};

const status: CommandDeclaration = {
  use: "status",
  short: "Show each member's TLS mode, the plaintext clients and the next step",
  long: `Show the TLS mode in which each member runs, the hosts that have connected without TLS since it started, and the
next step. Exits with status 7 if a member could not be checked.`,
  example: `  kvorumctl cluster tls status`,
  load: async () => (await import("./status.ts")).tlsStatus,
};

const hostStep: CommandDeclaration = {
  use: "host-step",
  short: "Carry out a step that another kvorumctl sends on stdin",
  long: `The other "cluster tls" commands run this one on each member's host, so a rule for sudo or ssh must permit it. Whoever
may run it on a signer's host can obtain any certificate. Its input and output are internal.`,
  example: `  kvorumctl cluster tls host-step <request.json`,
  load: async () => (await import("./member-host.ts")).tlsHostStep,
};

export const tls: CommandDeclaration = {
  use: "tls <subcommand>",
  short: "Move a running cluster from plaintext to mTLS",
  long: `Move a running cluster from plaintext to mTLS without downtime:

  1. "cluster tls allow" and "cluster roll" make the members accept TLS beside plaintext.
  2. "member update" moves the members to TLS, and "cert issue" gives each client a certificate.
  3. "cluster tls require" and "cluster roll" close the plaintext ports.`,
  example: `  kvorumctl cluster tls status`,
  extension: true,
  commands: [allow, requireTls, off, status, hostStep],
};
