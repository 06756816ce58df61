import { EtcdErrors, hasStatus } from "@kvorum/proto";
import type { CallOptions, Client } from "@kvorum/client";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";

const ROOT = "root";

function rejectArguments(args: readonly string[], command: string): void {
  if (args.length === 0) return;
  throw badArguments(`auth ${command} command does not accept any arguments`);
}

export const authStatus: Command = async ({ args, session }) => {
  rejectArguments(args, "status");
  const { client, call } = await session();
  const response = await call((options) => client.auth.status(options));
  return { kind: "authStatus", response };
};

/** Enables authentication. If the root user lacks the root role, creates and grants the role first. */
async function enable(client: Client, options: CallOptions): Promise<void> {
  try {
    await client.auth.enable(options);
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.rootRoleNotExist)) throw error;
    await client.auth.roleAdd(ROOT, options);
    await client.auth.userGrantRole(ROOT, ROOT, options);
    await client.auth.enable(options);
  }
}

export const authEnable: Command = async ({ args, io, session }) => {
  rejectArguments(args, "enable");
  const { client, call } = await session();
  await call((options) => enable(client, options));
  io.out("Authentication Enabled\n");
};

export const authDisable: Command = async ({ args, io, session }) => {
  rejectArguments(args, "disable");
  const { client, call } = await session();
  await call((options) => client.auth.disable(options));
  io.out("Authentication Disabled\n");
};
