/** Maps the words of other tools, such as etcdctl v2, Consul, zkCli and redis-cli, to this program's. */

type Guesses = readonly (readonly [typed: string, meant: readonly string[]])[];

/** A row applies to each group that has one of its commands. */
const COMMANDS: Guesses = [
  ["set mk mkdir setdir create update write insert add mset setex", ["put"]],
  ["read cat show fetch exists mget", ["get"]],
  ["rm rmdir rmr delete deleteall remove unlink", ["del"]],
  ["list keys scan dir ls2", ["ls"]],
  ["kv", ["get", "put", "del"]],
  ["cas setnx multi transaction", ["txn"]],
  ["exec-watch addwatch subscribe monitor", ["watch"]],
  ["rename move", ["mv"]],
  ["copy", ["cp"]],
  ["dump", ["export"]],
  ["load", ["import"]],
  ["dbsize", ["count"]],
  ["info ping health cluster-health", ["status"]],
  ["members nodes peers", ["member list"]],
  ["join", ["member invite"]],
  ["leave force-leave", ["member remove"]],
  ["expire session", ["lease grant"]],
  ["ttl", ["lease timetolive", "timetolive"]],
  ["acl setacl getacl", ["role", "user"]],
  ["create new add set mk", ["add", "grant", "set", "save"]],
  ["rm del delete remove destroy leave", ["remove", "delete", "revoke", "unset"]],
  ["ls", ["list"]],
  ["get show info inspect describe", ["get", "show", "timetolive", "status", "list"]],
  ["renew refresh keepalive", ["keep-alive"]],
  ["password", ["passwd"]],
];

const FLAGS: Guesses = [
  ["all", ["prefix", "cluster"]],
  ["r recurse recursive", ["prefix"]],
  ["host server peers url address http-addr", ["endpoints"]],
  ["ca-file", ["cacert"]],
  ["format", ["write-out"]],
];

function guess(guesses: Guesses, typed: string, known: readonly string[]): string[] {
  const found = guesses
    .filter(([words]) => words.split(" ").includes(typed.toLowerCase()))
    .map(([, meant]) => meant.filter((name) => known.includes(name.split(" ")[0]!)));
  return found.find(({ length }) => length > 0) ?? [];
}

export const guessCommands = (typed: string, known: readonly string[]): string[] =>
  guess(COMMANDS, typed, known);

export const guessFlags = (typed: string, known: readonly string[]): string[] =>
  guess(FLAGS, typed, known);
