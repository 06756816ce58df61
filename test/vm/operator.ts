import { PROGRAMS_DIR } from "../harness/server-kind.ts";
import type { Guest } from "./guest.ts";
import { onHost } from "./on-host.ts";

type Operator = (script: string) => Promise<string>;

/** Returns a shell outside the guests, where this checkout's kvorumctl runs at full speed and `ssh` reaches them. */
export function operatorOf({ dir }: Guest, variables: NodeJS.ProcessEnv): Operator {
  const env = {
    PATH: `${dir}:${PROGRAMS_DIR}:${process.env["PATH"]}`,
    HOME: dir,
    ETCDCTL_DIAL_TIMEOUT: "30s",
    ETCDCTL_COMMAND_TIMEOUT: "60s",
    ...variables,
  };
  return (script) => onHost(script, { env, cwd: dir });
}
