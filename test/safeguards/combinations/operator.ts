/** Runs an operator's commands with the timeouts of the manual. The operator is a bystander, so a failed command counts. */
import { Ctl, type CtlName } from "../../harness/ctl.ts";
import type { Member } from "../../harness/member.ts";
import { launcher } from "../../harness/server-kind.ts";
import type { Applications } from "../applications.ts";
import { clientUrlOf, type Testbed } from "../testbed.ts";

export class Operator {
  readonly #bed: Testbed;
  readonly #applications: Applications;
  readonly #programs: Record<CtlName, Ctl>;
  #lastTask: Promise<unknown> = Promise.resolve();

  constructor(bed: Testbed, applications: Applications, target: Member, etcdctl: string) {
    this.#bed = bed;
    this.#applications = applications;
    const ctl = (name: CtlName, command: readonly string[]): Ctl =>
      new Ctl(name, [...command, ...bed.tlsFlags], clientUrlOf(target));
    this.#programs = {
      etcdctl: ctl("etcdctl", [etcdctl]),
      kvorumctl: ctl("kvorumctl", launcher("kvorumctl")),
    };
  }

  /** Runs one task at a time, because nobody would expect to defragment a member while restarting it. */
  inTurn<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#lastTask.then(task);
    this.#lastTask = result.catch(() => undefined);
    return result;
  }

  /** Resolves to the command's output, or to undefined if it has failed. An error that matches `harmless` is not recorded. */
  async run(
    program: CtlName,
    args: readonly string[],
    harmless?: RegExp,
  ): Promise<string | undefined> {
    const options = { timeoutMs: this.#bed.patienceMs };
    const { code, stdout, stderr } = await this.#programs[program]
      .run(args, options)
      .catch(() => ({ code: undefined, stdout: "", stderr: "it has not ended" }));
    if (code === 0) return stdout;
    const error = stderr.trim().split("\n").at(-1)!;
    if (harmless?.test(error) !== true) {
      this.#applications.record({ kind: "failed command", detail: `${args[0]}: ${error}` });
    }
    return undefined;
  }
}
