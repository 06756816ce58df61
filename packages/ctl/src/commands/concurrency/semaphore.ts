import { Semaphore } from "@kvorum/client";
import type { Command } from "../../command.ts";
import { toBytes } from "../../go/byte-string.ts";
import { badArguments } from "../shared/arguments.ts";
import { hold } from "./lock.ts";

export const semaphore: Command = async (context) => {
  const [name, limit, ...program] = context.args;
  if (name === undefined || limit === undefined) {
    throw badArguments("semaphore takes a name, a limit and an optional program to run");
  }
  const holders = /^\d{1,9}$/.test(limit) ? Number(limit) : 0;
  if (holders === 0) throw badArguments(`the limit is a whole number from 1 on, not ${limit}`);
  await hold(context, (lease) => new Semaphore(lease, toBytes(name), holders), program);
  return undefined;
};
