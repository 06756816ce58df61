/** The flags that every command accepts. They are listed by `kvorumctl options`, not by `--help`. */
import { SECOND } from "@kvorum/proto/go";
import type { FlagSpec } from "./command-spec.ts";

const FORMAT_NAMES = ["fields", "json", "protobuf", "simple", "table"];

const connection: readonly FlagSpec[] = [
  {
    name: "endpoints",
    kind: "strings",
    default: ["127.0.0.1:2379"],
    usage: "client addresses of the members, comma-separated",
  },
  {
    name: "dial-timeout",
    kind: "duration",
    default: 2 * SECOND,
    usage:
      "timeout for probes of members, and for a login if specified; a login otherwise gets --command-timeout",
  },
  {
    name: "command-timeout",
    kind: "duration",
    default: 5 * SECOND,
    usage:
      "timeout for each request, except streams such as watch; unless it is set, a read that makes progress continues",
  },
  {
    name: "keepalive-time",
    kind: "duration",
    default: 2 * SECOND,
    usage: "interval between keepalive pings",
  },
  {
    name: "keepalive-timeout",
    kind: "duration",
    default: 6 * SECOND,
    usage: "time to wait for a ping response before closing the connection",
  },
  {
    name: "max-request-bytes",
    kind: "int",
    unit: "bytes",
    usage: "largest request to send, in bytes (0: 2 MiB)",
  },
  {
    name: "max-recv-bytes",
    kind: "int",
    unit: "bytes",
    usage: "largest response to accept, in bytes (0: 2 GiB)",
  },
];

const security: readonly FlagSpec[] = [
  {
    name: "insecure-transport",
    kind: "bool",
    default: true,
    usage: "connect without TLS unless an https endpoint or a TLS flag requires it",
  },
  {
    name: "insecure-discovery",
    kind: "bool",
    default: true,
    usage: "also use plaintext endpoints found by DNS discovery",
  },
  {
    name: "insecure-skip-tls-verify",
    kind: "bool",
    usage: "accept any server certificate; unsafe outside of tests",
  },
  { name: "cert", kind: "string", usage: "client certificate file for mTLS" },
  { name: "key", kind: "string", usage: "private key file for --cert" },
  { name: "cacert", kind: "string", usage: "CA bundle for verifying server certificates" },
  {
    name: "auth-jwt-token",
    kind: "string",
    usage: "authenticate with this JWT instead of --user and --password",
  },
  {
    name: "user",
    kind: "string",
    usage: "user to authenticate as: name or name:password (prompts for a missing password)",
  },
  {
    name: "password",
    kind: "string",
    usage: "password for --user; do not combine with name:password",
  },
  {
    name: "discovery-srv",
    shorthand: "d",
    kind: "string",
    usage: "discover endpoints from the DNS SRV records of this domain",
  },
  {
    name: "discovery-srv-name",
    kind: "string",
    usage: "suffix of the SRV service name for --discovery-srv",
  },
];

const output: readonly FlagSpec[] = [
  { name: "debug", kind: "bool", usage: "log debugging details to stderr" },
  {
    name: "write-out",
    shorthand: "w",
    kind: "string",
    default: "simple",
    usage: "etcdctl-compatible output format: fields, json, protobuf, simple or table",
    choices: FORMAT_NAMES,
  },
  { name: "hex", kind: "bool", usage: "print keys and values in hexadecimal" },
  {
    name: "output",
    shorthand: "o",
    extension: true,
    kind: "string",
    usage:
      "output format that prints keys and values as text, not base64: json, yaml, table, raw (values only) or template='{{.key}}'",
    choices: ["json", "yaml", "table", "raw", "template="],
  },
];

const context: readonly FlagSpec[] = [
  {
    name: "context",
    extension: true,
    kind: "string",
    usage: "saved context to use, from 'context list' ('' for none)",
    completes: "context",
  },
  {
    name: "allow-changes",
    extension: true,
    kind: "bool",
    usage: "allow writes even if the context is read-only",
  },
  {
    name: "yes",
    shorthand: "y",
    extension: true,
    kind: "bool",
    usage: "skip confirmation prompts",
  },
];

const ALL = [...connection, ...security, ...output, ...context];

export const GLOBAL_FLAGS: readonly FlagSpec[] = ALL.map((flag) => ({ ...flag, hidden: true }));

const isTimeOrSize = ({ kind }: FlagSpec): boolean => kind === "duration" || kind === "int";

/** The flags that a context can store: endpoints, TLS settings and credentials. */
export const CONTEXT_FLAGS: readonly FlagSpec[] = [...connection, ...security].filter(
  (flag) => !isTimeOrSize(flag),
);
