/**
 * Makes this process resolve `N.members.test` to 127.0.0.1 through 127.0.0.N, without the root access that a hosts file
 * needs. It is JavaScript so that kvorumctl can preload it.
 */
import dns from "node:dns";
import { syncBuiltinESMExports } from "node:module";

const [lookup, lookupAsync] = [dns.lookup, dns.promises.lookup];

function addressesOf(name) {
  const length = Number(/^(\d)\.members\.test$/.exec(name)?.[1] ?? 0);
  return Array.from({ length }, (_, i) => ({ address: `127.0.0.${i + 1}`, family: 4 }));
}

dns.lookup = (name, ...rest) => {
  const all = addressesOf(name);
  if (all.length === 0) lookup(name, ...rest);
  else process.nextTick(rest.at(-1), null, ...(rest[0]?.all ? [all] : [all[0].address, 4]));
};
dns.promises.lookup = (name, options) => {
  const all = addressesOf(name);
  if (all.length === 0) return lookupAsync(name, options);
  return Promise.resolve(options?.all ? all : all[0]);
};
syncBuiltinESMExports();
