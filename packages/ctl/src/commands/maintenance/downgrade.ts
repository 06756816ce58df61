import { DowngradeRequest_DowngradeAction as Action } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";

function parseTargetVersion(args: readonly string[]): string {
  const [version] = args;
  if (version === undefined) throw badArguments("TARGET_VERSION not provided");
  if (args.length > 1) throw badArguments("too many arguments");
  if (version === "") throw badArguments("target version not provided");
  return version;
}

function downgrade(action: "validate" | "enable", code: number): Command {
  return async ({ args, session }) => {
    const version = parseTargetVersion(args);
    const { client, call } = await session();
    const response = await call((options) =>
      client.maintenance.downgrade({ action: code, version }, options),
    );
    return { kind: "downgrade", action, response };
  };
}

export const downgradeValidate: Command = downgrade("validate", Action.VALIDATE);
export const downgradeEnable: Command = downgrade("enable", Action.ENABLE);

export const downgradeCancel: Command = async ({ session }) => {
  const { client, call } = await session();
  const action = Action.CANCEL;
  const response = await call((options) => client.maintenance.downgrade({ action }, options));
  return { kind: "downgrade", action: "cancel", response };
};
