/** The users page: users with their roles and permissions. */
import {
  Auth,
  EtcdError,
  GrpcCode,
  type Permission,
  Permission_Type,
  prefixEnd,
} from "@kvorum/proto";
import { isOpenEnded } from "../input/key-range.ts";
import { formatKey } from "../printers/format-key.ts";
import { normalizeWidth } from "./keys/value-lines.ts";
import { SelectList } from "./select-list.ts";
import type { Hint, Page, UiContext } from "./context.ts";
import { LatestTaskRunner } from "./latest-task-runner.ts";
import { EMPTY_LINE, type Line, type Pane, type Size, textLine } from "./frame.ts";
import { summarizeError } from "../session/error-summary.ts";
import { splitView } from "./split-view.ts";
import type { Key } from "./terminal/ink-renderer.ts";

/** The root role has all permissions implicitly. */
const ROOT_ROLE = "root";

interface UserDetails {
  readonly name: string;
  readonly lines: readonly Line[];
}

export class UsersPage implements Page {
  readonly name = "users";
  readonly hints: readonly Hint[] = [];
  readonly #context: UiContext;
  readonly #loader = new LatestTaskRunner();
  readonly #users = new SelectList<string>({
    getName: (name) => name,
    cells: (name) => [{ text: normalizeWidth(name) }],
  });
  #details: UserDetails | undefined;
  /** Status text that says whether authentication is enabled; empty if unknown. */
  #authStatus = "";
  #errorMessage = "";

  constructor(context: UiContext) {
    this.#context = context;
  }

  get filter(): string {
    return this.#users.filter;
  }

  set filter(text: string) {
    this.#users.filter = text;
  }

  async refresh(): Promise<void> {
    const { client, call } = this.#context.session;
    try {
      this.#authStatus = await this.#readAuthStatus();
      this.#users.items = (await call((options) => client.call(Auth.userList, {}, options))).users;
      this.#errorMessage = "";
      await this.#readDetails();
    } catch (error) {
      this.#errorMessage = summarizeError(error);
    }
  }

  onKey(key: Key): boolean {
    if (!this.#users.onKey(key)) return false;
    this.#loader.run(() => this.#context.runTask(() => this.#readDetails()));
    return true;
  }

  panes(size: Size): readonly Pane[] {
    const { selected } = this.#users;
    const list = [...this.#users.lines(size.rows - 3)];
    if (this.#errorMessage !== "") list.push(textLine(this.#errorMessage, "bad"));
    else if (list.length === 0) list.push(textLine("no users", "dim"));
    const isLoaded = this.#details?.name === selected;
    const details = isLoaded ? this.#details?.lines : undefined;
    return splitView(size, [textLine(this.#authStatus, "dim"), EMPTY_LINE, ...list], details ?? []);
  }

  async #readAuthStatus(): Promise<string> {
    const { client, call } = this.#context.session;
    try {
      const { enabled } = await call((options) => client.call(Auth.authStatus, {}, options));
      return enabled ? "authentication is enabled" : "authentication is disabled";
    } catch (error) {
      // etcd 3.4 has no AuthStatus RPC.
      if (error instanceof EtcdError && error.code === GrpcCode.Unimplemented) return "";
      throw error;
    }
  }

  async #readDetails(): Promise<void> {
    const { client, call } = this.#context.session;
    const { selected: name } = this.#users;
    if (name === undefined) return;
    const { roles } = await call((options) => client.call(Auth.userGet, { name }, options));
    const lines: Line[] = [textLine(normalizeWidth(name), "strong"), EMPTY_LINE];
    if (roles.length === 0) lines.push(textLine("no roles", "dim"));
    for (const role of roles) {
      const { perm } = await call((options) => client.call(Auth.roleGet, { role }, options));
      const permissions = perm.map(formatPermission);
      if (role === ROOT_ROLE) permissions.push("all permissions");
      lines.push(
        textLine(`role ${normalizeWidth(role)}`, "strong"),
        ...permissions.map((text) => textLine(`  ${text}`)),
      );
    }
    this.#details = { name, lines };
  }
}

const PERMISSION_TYPES: Readonly<Record<number, string>> = {
  [Permission_Type.READ]: "read",
  [Permission_Type.WRITE]: "write",
  [Permission_Type.READWRITE]: "read and write",
};

function formatRange({ key, rangeEnd }: Permission): string {
  if (rangeEnd.length === 0) return formatKey(key);
  const startsAtFirstKey = key.length === 0 || isOpenEnded(key);
  const openEnded = startsAtFirstKey ? "all keys" : `${formatKey(key)} and all later keys`;
  if (isOpenEnded(rangeEnd)) return openEnded;
  const isPrefix = Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  return isPrefix ? `${formatKey(key)}*` : `${formatKey(key)} up to ${formatKey(rangeEnd)}`;
}

function formatPermission(permission: Permission): string {
  return `${PERMISSION_TYPES[permission.permType] ?? "?"} ${formatRange(permission)}`;
}
