/** Locates the directory for state that outlives a command. */
import { join } from "node:path";

/** Returns undefined without a home. An unexpanded `~` is ignored, because it would become a directory of that name. */
export function getStateHome({
  XDG_STATE_HOME: state,
  HOME: home,
}: NodeJS.ProcessEnv): string | undefined {
  if (state && !state.startsWith("~")) return state;
  return home ? join(home, ".local", "state") : undefined;
}
