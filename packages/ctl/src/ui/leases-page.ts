/** The leases, the time that they have left, and the keys that end with them. */
import { shown } from "../keyspace/key-text.ts";
import { keyCount } from "../keyspace/key-count.ts";
import { leaseId } from "../printers/rows.ts";
import { Choice } from "./select-list.ts";
import type { Desk, Hint, Page } from "./context.ts";
import { Latest } from "./latest-task-runner.ts";
import { EMPTY_LINE, type Line, type Pane, type Size, textLine } from "./frame.ts";
import { problemText } from "../session/problem-text.ts";
import { sideBySide } from "./split-view.ts";
import type { Key } from "./terminal/keyboard.ts";

interface Lease {
  readonly id: bigint;
  /** Seconds; undefined until the server has said them. */
  left?: number;
  granted?: number;
}

const SECONDS_WIDTH = 9;
const idText = ({ id }: Lease): string => leaseId(id);
const seconds = (figure: number | undefined): string => (figure === undefined ? "" : `${figure} s`);
const right = { width: SECONDS_WIDTH, isRight: true };
const HEAD: Line = {
  cells: [
    { text: " ", width: 1 },
    { text: "LEASE", look: "strong" },
    { text: "LEFT", ...right, look: "strong" },
    { text: "OF", ...right, look: "strong" },
  ],
};

export class LeasesPage implements Page {
  readonly name = "leases";
  readonly hints: readonly Hint[];
  readonly #desk: Desk;
  readonly #reading = new Latest();
  readonly #leases = new Choice<Lease>({
    nameOf: idText,
    cells: (lease) => [
      { text: idText(lease) },
      { text: seconds(lease.left), ...right },
      { text: seconds(lease.granted), ...right },
    ],
  });
  #seen: readonly Lease[] = [];
  #keys: { readonly id: bigint; readonly names: readonly Uint8Array[] } | undefined;
  #problem = "";
  #isLoaded = false;

  constructor(desk: Desk) {
    this.#desk = desk;
    this.hints = desk.isReadOnly ? [] : [["^D", "revoke"]];
  }

  get filter(): string {
    return this.#leases.filter;
  }

  set filter(text: string) {
    this.#leases.filter = text;
  }

  async refresh(): Promise<void> {
    const { client, call } = this.#desk.session;
    try {
      const { leases } = await call((limits) => client.lease.leases(limits));
      const known = new Map(this.#leases.items.map((lease) => [lease.id, lease]));
      this.#leases.items = leases.map(({ ID }) => known.get(ID) ?? { id: ID });
      this.#isLoaded = true;
      this.#problem = "";
      await Promise.all(this.#seen.map((lease) => this.#readTime(lease)));
      await this.#readKeys(this.#leases.chosen);
    } catch (error) {
      this.#problem = problemText(error);
    }
  }

  onKey(key: Key): boolean {
    const { chosen } = this.#leases;
    if (this.#leases.onKey(key)) this.#readSoon();
    else if (key === "ctrl-d" && chosen !== undefined) this.#revoke(chosen);
    else return false;
    return true;
  }

  panes(size: Size): readonly Pane[] {
    const height = size.rows - 1;
    const { chosen } = this.#leases;
    this.#seen = this.#leases.seen(height);
    if (this.#seen.some(({ left }) => left === undefined)) this.#readSoon();
    const list = [HEAD, ...this.#leases.lines(height)];
    const empty = this.#isLoaded ? "no leases" : "…";
    if (this.#problem !== "") list.push(textLine(this.#problem, "bad"));
    else if (this.#seen.length === 0) list.push(textLine(empty, "dim"));
    return sideBySide(size, list, chosen === undefined ? [] : this.#keyLines(chosen));
  }

  #keyLines(chosen: Lease): readonly Line[] {
    const names = this.#keys?.id === chosen.id ? this.#keys.names : undefined;
    const count = names === undefined ? "…" : `${keyCount(names.length)} will be deleted with it`;
    const keys = (names ?? []).map((name) => textLine(shown(name)));
    return [textLine(idText(chosen), "strong"), textLine(count, "dim"), EMPTY_LINE, ...keys];
  }

  #readSoon(): void {
    this.#reading.run(async () => {
      await this.#desk.attempt(async () => {
        await Promise.all(this.#seen.map((lease) => this.#readTime(lease)));
        await this.#readKeys(this.#leases.chosen);
      });
    });
  }

  async #readTime(lease: Lease): Promise<void> {
    const { client, call } = this.#desk.session;
    const answer = await call((limits) => client.lease.timeToLive({ ID: lease.id }, limits));
    lease.left = Math.max(answer.TTL, 0);
    lease.granted = answer.grantedTTL;
  }

  async #readKeys(lease: Lease | undefined): Promise<void> {
    if (lease === undefined) return;
    const { client, call } = this.#desk.session;
    const request = { ID: lease.id, keys: true };
    const { keys } = await call((limits) => client.lease.timeToLive(request, limits));
    this.#keys = { id: lease.id, names: keys };
  }

  #revoke(lease: Lease): void {
    const { session, isReadOnly } = this.#desk;
    if (isReadOnly) return this.#desk.say("nothing can be changed: --read-only");
    void this.#desk.attempt(async () => {
      await this.#readKeys(lease);
      const count = keyCount(this.#keys?.names.length ?? 0);
      this.#desk.ask(`revoke the lease ${idText(lease)} and delete ${count}?`, async () => {
        await session.call((limits) => session.client.lease.revoke(lease.id, limits));
        this.#desk.say(`${idText(lease)} revoked`);
        await this.refresh();
      });
    });
  }
}
