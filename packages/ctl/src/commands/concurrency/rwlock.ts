/** `rwlock read` and `rwlock write`: `lock` for many readers or one writer. */
import { RwLock } from "@kvorum/client";
import type { Command } from "../../command.ts";
import { toBytes } from "../../go/byte-string.ts";
import { badArguments } from "../shared/arguments.ts";
import { hold } from "./lock.ts";

function rwlock(mode: "read" | "write"): Command {
  return async (context) => {
    const [name, ...program] = context.args;
    if (name === undefined) {
      throw badArguments(`rwlock ${mode} takes a lock name and an optional command to execute`);
    }
    await hold(context, (lease) => new RwLock(lease, toBytes(name))[mode], program);
    return undefined;
  };
}

export const rwlockRead: Command = rwlock("read");
export const rwlockWrite: Command = rwlock("write");
