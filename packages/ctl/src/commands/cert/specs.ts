import type { CommandDeclaration, FlagSpec } from "../../grammar/command-spec.ts";
import { IDENTITY_FLAG } from "../shared/flags.ts";

const fileFlags = [
  {
    name: "output-dir",
    kind: "string",
    usage: "directory for the files (default: the working directory)",
  },
  {
    name: "ttl",
    kind: "duration",
    unit: "seconds",
    usage: "lifetime of the certificate, which never outlives the CA (default: one year)",
  },
  {
    name: "csr",
    kind: "string",
    usage: "sign this certificate signing request (PEM or DER) instead of generating a key",
  },
] as const;

const dataDirFlag = {
  name: "data-dir",
  kind: "string",
  usage: "sign with the CA key in this data directory of a signer, without connecting",
} as const;

const issue: CommandDeclaration = {
  use: "issue <user> [options]",
  short: "Issue a client certificate for a user",
  long: `Issue a client certificate for a user, and write ca.pem, USER.pem and USER-key.pem. The key is generated on this
host and never leaves it. Requires the root role and a running signer. Kvorum issues no CRL: to end a certificate's
access, delete the user or rotate the CA.

If your own certificate is lost or expired, run the command with --data-dir on a signer's host.`,
  example: `  kvorumctl cert issue app --output-dir /etc/app/tls --ttl 90d

  # Renew the certificate of the current context
  kvorumctl cert issue --update-context

  # Sign a request whose key stays on another host
  kvorumctl cert issue app --csr app.csr

  # Regain access on a signer's host
  kvorumctl cert issue root --data-dir /var/lib/kvorum/data`,
  completes: ["user"],
  flags: [
    ...fileFlags,
    {
      name: "update-context",
      kind: "bool",
      usage:
        "replace the files of the current context; the user defaults to that of its certificate",
    },
    dataDirFlag,
    {
      name: "force",
      kind: "bool",
      usage: "overwrite existing files; with --update-context, allow another user or CA",
    },
  ],
  load: async () => (await import("./issue.ts")).certIssue,
};

const issueMember: CommandDeclaration = {
  use: "issue-member <name> --hosts <host>,... [options]",
  short: "Issue a certificate with which a member can replace itself",
  long: `Issue a certificate for both ports of a member, and write ca.pem, NAME.pem and NAME-key.pem. Keep the files outside
the member's data directory: with "kvorum --auto-join", they let it rejoin after losing its disk. The certificate admits
only that name on those hosts, and is not a user. It is not renewed, and removing the member does not revoke it.

Requires the root role and a running signer, or --data-dir on a signer's host.`,
  example: `  kvorumctl cert issue-member m2 --hosts 10.0.0.2,m2.example.com --output-dir m2-tls`,
  completes: ["member"],
  flags: [
    {
      name: "hosts",
      kind: "strings",
      usage:
        "IP addresses and host names of the member's peer and client URLs, and its source address",
    },
    ...fileFlags,
    dataDirFlag,
    { name: "force", kind: "bool", usage: "overwrite existing files" },
  ],
  load: async () => (await import("./issue-member.ts")).certIssueMember,
};

const status: CommandDeclaration = {
  use: "status",
  short: "Show certificates, their renewal, the signers and the CAs",
  long: `Show each member's certificates with their expiry and next renewal, the signers, the trusted CAs, your own
certificate, and any CA rotation in progress. Works without a quorum.

Exits with status 7 if a certificate has expired, a renewal is overdue, or a member lacks a shared name or could not be
checked.`,
  example: `  kvorumctl cert status
  kvorumctl cert status -o json`,
  load: async () => (await import("./status.ts")).certStatus,
};

const addSigner: CommandDeclaration = {
  use: "add-signer <member>",
  short: "Give the CA key to a member",
  long: `Give the CA key to a member, so that certificates are still issued and renewed while another signer is down. Does
nothing if the member is already a signer. Anyone who can read a signer's disk can issue a certificate for any user, so
rotate the CA after removing a signer.`,
  example: `  kvorumctl cert add-signer m2`,
  completes: ["member"],
  load: async () => (await import("./add-signer.ts")).certAddSigner,
};

const rotateCa: CommandDeclaration = {
  use: "rotate-ca [options]",
  short: "Replace the CA without downtime",
  long: `Replace the cluster's CA without downtime, in three steps:

  1. "cert rotate-ca" creates a new CA and moves the members and the current context to it. The old CA stays trusted.
  2. "cert issue" gives each client a new certificate and CA file. "cert status" lists the clients that remain.
  3. "cert rotate-ca --finish" stops trusting the old CA.

If the command is interrupted, rerun it to resume. It also works if the old CA key is lost.`,
  example: `  kvorumctl cert rotate-ca

  # Give the new CA key to m2 and m3 as well
  kvorumctl cert rotate-ca --signers m2,m3

  kvorumctl cert rotate-ca --finish`,
  flags: [
    {
      name: "signers",
      kind: "strings",
      completes: "member",
      usage:
        "members that get the new key, besides the signer that creates it (default: the current signers)",
    },
    { name: "finish", kind: "bool", usage: "stop trusting the old CA" },
    {
      name: "force",
      kind: "bool",
      usage: "with --finish, proceed even if clients, including this one, still use the old CA",
    },
    {
      name: "timeout",
      kind: "duration",
      unit: "seconds",
      default: 120e9,
      usage: "how long to wait for the members; 0 waits indefinitely",
    },
  ],
  load: async () => (await import("./rotate-ca.ts")).certRotateCa,
};

const saveCa: CommandDeclaration = {
  use: "save-ca <file> --recipients <key>,... [options]",
  short: "Save the CA in an encrypted file, for recovery",
  long: `Save the CA key, the trusted CAs and the CRLs in a file that a signer encrypts with age. Snapshots hold no private
key. With this file, "kvorum init --restore" brings back a lost cluster whose clients keep their certificates, and
"cert restore-ca" gives a cluster that has lost every signer a new one.

Anyone who can decrypt the file can issue a certificate for any user. Save it again after "cert rotate-ca". Requires the
root role and a running signer.`,
  example: `  # "age-keygen -o backup.key" prints the public key
  kvorumctl cert save-ca ca.age --recipients age1...`,
  flags: [
    {
      name: "recipients",
      kind: "strings",
      isUnsplit: true,
      usage:
        "age or SSH public keys, separated by commas or lines; the private key of any one decrypts the file",
    },
    {
      name: "recipients-file",
      shorthand: "R",
      kind: "strings",
      isUnsplit: true,
      usage: "file with one public key on each line, or - for stdin; may be repeated",
    },
    { name: "armor", shorthand: "a", kind: "bool", usage: "write text instead of binary data" },
    { name: "force", kind: "bool", usage: "overwrite an existing file" },
  ],
  load: async () => (await import("./save-ca.ts")).certSaveCa,
};

const restoreCa: CommandDeclaration = {
  use: "restore-ca <file> --data-dir <directory> [options]",
  short: "Make a member a signer with the saved CA",
  long: `Store the key from a file of "cert save-ca" in a member's data directory, after every signer was lost. The member
then renews all member certificates, even expired ones, without a restart or a quorum. No data is lost, and clients keep
their certificates.

Run it on the member's host, as the member's user or as root. It connects to nothing, and changes nothing unless the file
holds the member's current CA. The file may also be the CA key in PEM, or - for stdin.`,
  example: `  kvorumctl cert restore-ca ca.age --identity backup.key --data-dir /var/lib/kvorum/data`,
  flags: [
    { ...dataDirFlag, usage: "data directory of the member, which may be running" },
    IDENTITY_FLAG,
  ],
  load: async () => (await import("./restore-ca.ts")).certRestoreCa,
};

const TIMEOUT_FLAG: FlagSpec = {
  name: "timeout",
  kind: "duration",
  unit: "seconds",
  default: 30e9,
  usage: "how long to wait for the members' certificates; 0 waits indefinitely",
};

const sharedName: CommandDeclaration = {
  use: "name <subcommand>",
  short: "Manage the names that all members serve, such as a load balancer's",
  long: `Manage the cluster's shared names: host names and addresses that every member has in its certificate for the
client port. "kvorum init --san" sets the first ones. A change requires a signer.`,
  example: `  kvorumctl cert name list`,
  commands: [
    {
      use: "add <name>... [options]",
      short: "Add names to every member's certificate",
      long: `Add host names or addresses to every member's certificate for the client port, and wait until all members serve
them. If one does not in time, the command exits with status 1. The change stays, and reaches that member later.`,
      example: `  kvorumctl cert name add store.example.com 10.0.0.100`,
      flags: [TIMEOUT_FLAG],
      load: async () => (await import("./shared-names.ts")).certNameAdd,
    },
    {
      use: "remove <name>... [options]",
      short: "Remove names from every member's certificate",
      long: `Remove shared names, and wait until no member serves them. A member keeps the hosts of its own advertised URLs.`,
      example: `  kvorumctl cert name remove 10.0.0.100`,
      flags: [TIMEOUT_FLAG],
      load: async () => (await import("./shared-names.ts")).certNameRemove,
    },
    {
      use: "list",
      short: "List the shared names",
      long: `List the shared names. Exits with status 7 if a member's certificate differs from them, or could not be checked.`,
      example: `  kvorumctl cert name list`,
      load: async () => (await import("./shared-names.ts")).certNameList,
    },
  ],
};

export const cert: CommandDeclaration = {
  use: "cert <subcommand>",
  short: "Issue certificates and rotate the CA",
  long: `Manage the certificates that the cluster issues. A signer is a member that holds the key of the certificate
authority (CA); it issues client certificates and renews those of the members. On etcd, only "cert status"
works.`,
  example: `  kvorumctl cert status
  kvorumctl cert issue app`,
  group: "Authentication commands",
  extension: true,
  commands: [issue, issueMember, status, sharedName, addSigner, rotateCa, saveCa, restoreCa],
};
