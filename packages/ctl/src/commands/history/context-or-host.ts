import { isIP } from "node:net";
import {
  type Context,
  CONTEXT_NAME,
  contextsPath,
  readContexts,
} from "../../contexts/context-file.ts";

/**
 * The context that a list of endpoints names instead, if any. Whatever is certainly an endpoint stays one: a list, a
 * text with a port or a scheme, an IP address, and `localhost`. Any other host needs its port to win over a context.
 */
export function contextInPlaceOf(
  endpoints: readonly string[],
  env: NodeJS.ProcessEnv,
): Context | undefined {
  const [name = ""] = endpoints;
  const isHost = name === "localhost" || isIP(name) !== 0;
  if (endpoints.length !== 1 || isHost || !CONTEXT_NAME.test(name)) return undefined;
  const path = contextsPath(env);
  return path === undefined ? undefined : readContexts(path)?.all.get(name);
}
