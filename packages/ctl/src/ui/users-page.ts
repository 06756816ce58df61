/** The users, their roles, and what these allow. */
import { Auth, EtcdError, GrpcCode } from "@kvorum/proto";
import { evenText } from "./keys/value-lines.ts";
import { Choice } from "./select-list.ts";
import type { Desk, Hint, Page } from "./context.ts";
import { Latest } from "./latest-task-runner.ts";
import { EMPTY_LINE, type Line, type Pane, type Size, textLine } from "./frame.ts";
import { problemText } from "../session/problem-text.ts";
import { sideBySide } from "./split-view.ts";
import type { Key } from "./terminal/keyboard.ts";
import { permissionText } from "./users/permission-text.ts";

/** The role that may do everything, without any permission of its own. */
const ROOT = "root";

interface UserDetails {
  readonly name: string;
  readonly lines: readonly Line[];
}

export class UsersPage implements Page {
  readonly name = "users";
  readonly hints: readonly Hint[] = [];
  readonly #desk: Desk;
  readonly #reading = new Latest();
  readonly #users = new Choice<string>({
    nameOf: (name) => name,
    cells: (name) => [{ text: evenText(name) }],
  });
  #details: UserDetails | undefined;
  /** Whether users matter at all; empty if it is not known. */
  #state = "";
  #problem = "";

  constructor(desk: Desk) {
    this.#desk = desk;
  }

  get filter(): string {
    return this.#users.filter;
  }

  set filter(text: string) {
    this.#users.filter = text;
  }

  async refresh(): Promise<void> {
    const { client, call } = this.#desk.session;
    try {
      this.#state = await this.#readState();
      this.#users.items = (await call((limits) => client.call(Auth.userList, {}, limits))).users;
      this.#problem = "";
      await this.#readDetails();
    } catch (error) {
      this.#problem = problemText(error);
    }
  }

  onKey(key: Key): boolean {
    if (!this.#users.onKey(key)) return false;
    this.#reading.run(() => this.#desk.attempt(() => this.#readDetails()));
    return true;
  }

  panes(size: Size): readonly Pane[] {
    const { chosen } = this.#users;
    const list = [...this.#users.lines(size.rows - 3)];
    if (this.#problem !== "") list.push(textLine(this.#problem, "bad"));
    else if (list.length === 0) list.push(textLine("no users", "dim"));
    const isKnown = this.#details?.name === chosen;
    const details = isKnown ? this.#details?.lines : undefined;
    return sideBySide(size, [textLine(this.#state, "dim"), EMPTY_LINE, ...list], details ?? []);
  }

  async #readState(): Promise<string> {
    const { client, call } = this.#desk.session;
    try {
      const { enabled } = await call((limits) => client.call(Auth.authStatus, {}, limits));
      return enabled ? "authentication is on" : "authentication is off";
    } catch (error) {
      // etcd 3.4 has no such call.
      if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) return "";
      throw error;
    }
  }

  async #readDetails(): Promise<void> {
    const { client, call } = this.#desk.session;
    const { chosen: name } = this.#users;
    if (name === undefined) return;
    const { roles } = await call((limits) => client.call(Auth.userGet, { name }, limits));
    const lines: Line[] = [textLine(evenText(name), "strong"), EMPTY_LINE];
    if (roles.length === 0) lines.push(textLine("no roles", "dim"));
    for (const role of roles) {
      const { perm } = await call((limits) => client.call(Auth.roleGet, { role }, limits));
      const allowed = perm.map(permissionText);
      if (role === ROOT) allowed.push("everything");
      lines.push(
        textLine(`role ${evenText(role)}`, "strong"),
        ...allowed.map((one) => textLine(`  ${one}`)),
      );
    }
    this.#details = { name, lines };
  }
}
