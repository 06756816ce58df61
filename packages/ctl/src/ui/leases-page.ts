/** The leases page: leases with their remaining TTL and attached keys. */
import { formatKey } from "../printers/key-text.ts";
import { keyCount } from "../printers/key-text.ts";
import { leaseId } from "../printers/rows.ts";
import { SelectList } from "./select-list.ts";
import { type Hint, type Page, READ_ONLY, type UiContext } from "./context.ts";
import { LatestTaskRunner } from "./latest-task-runner.ts";
import { EMPTY_LINE, type Line, type Pane, type Size, textLine } from "./frame.ts";
import { errorSummary } from "../session/error-summary.ts";
import { splitView } from "./split-view.ts";
import type { Key } from "./terminal/ink-renderer.tsx";

interface Lease {
  readonly id: bigint;
  /** The remaining TTL in seconds; undefined until it has been read. */
  ttl?: number;
  grantedTtl?: number;
}

const SECONDS_WIDTH = 9;
const idText = ({ id }: Lease): string => leaseId(id);
const seconds = (value: number | undefined): string => (value === undefined ? "" : `${value} s`);
const right = { width: SECONDS_WIDTH, alignRight: true };
const HEADER: Line = {
  cells: [
    { text: " ", width: 1 },
    { text: "LEASE", style: "strong" },
    { text: "TTL", ...right, style: "strong" },
    { text: "GRANTED", ...right, style: "strong" },
  ],
};

export class LeasesPage implements Page {
  readonly name = "leases";
  readonly hints: readonly Hint[];
  readonly #context: UiContext;
  readonly #loader = new LatestTaskRunner();
  readonly #leases = new SelectList<Lease>({
    nameOf: idText,
    cells: (lease) => [
      { text: idText(lease) },
      { text: seconds(lease.ttl), ...right },
      { text: seconds(lease.grantedTtl), ...right },
    ],
  });
  #visible: readonly Lease[] = [];
  #keys: { readonly id: bigint; readonly names: readonly Uint8Array[] } | undefined;
  #errorMessage = "";
  #isLoaded = false;

  constructor(context: UiContext) {
    this.#context = context;
    this.hints = context.isReadOnly ? [] : [["^D", "revoke"]];
  }

  get filter(): string {
    return this.#leases.filter;
  }

  set filter(text: string) {
    this.#leases.filter = text;
  }

  async refresh(): Promise<void> {
    const { client, call } = this.#context.session;
    try {
      const { leases } = await call((limits) => client.lease.leases(limits));
      const known = new Map(this.#leases.items.map((lease) => [lease.id, lease]));
      this.#leases.items = leases.map(({ ID }) => known.get(ID) ?? { id: ID });
      this.#isLoaded = true;
      this.#errorMessage = "";
      await Promise.all(this.#visible.map((lease) => this.#readTtl(lease)));
      await this.#readKeys(this.#leases.selected);
    } catch (error) {
      this.#errorMessage = errorSummary(error);
    }
  }

  onKey(key: Key): boolean {
    const { selected } = this.#leases;
    if (this.#leases.onKey(key)) this.#scheduleRead();
    else if (key === "ctrl-d" && selected !== undefined) this.#revoke(selected);
    else return false;
    return true;
  }

  panes(size: Size): readonly Pane[] {
    const height = size.rows - 1;
    const { selected } = this.#leases;
    this.#visible = this.#leases.visible(height);
    if (this.#visible.some(({ ttl }) => ttl === undefined)) this.#scheduleRead();
    const list = [HEADER, ...this.#leases.lines(height)];
    const empty = this.#isLoaded ? "no leases" : "…";
    if (this.#errorMessage !== "") list.push(textLine(this.#errorMessage, "bad"));
    else if (this.#visible.length === 0) list.push(textLine(empty, "dim"));
    return splitView(size, list, selected === undefined ? [] : this.#keyLines(selected));
  }

  #keyLines(selected: Lease): readonly Line[] {
    const names = this.#keys?.id === selected.id ? this.#keys.names : undefined;
    const count = names === undefined ? "…" : `${keyCount(names.length)} attached`;
    const keys = (names ?? []).map((name) => textLine(formatKey(name)));
    return [textLine(idText(selected), "strong"), textLine(count, "dim"), EMPTY_LINE, ...keys];
  }

  #scheduleRead(): void {
    this.#loader.run(async () => {
      await this.#context.runTask(async () => {
        await Promise.all(this.#visible.map((lease) => this.#readTtl(lease)));
        await this.#readKeys(this.#leases.selected);
      });
    });
  }

  async #readTtl(lease: Lease): Promise<void> {
    const { client, call } = this.#context.session;
    const response = await call((limits) => client.lease.timeToLive({ ID: lease.id }, limits));
    lease.ttl = Math.max(response.TTL, 0);
    lease.grantedTtl = response.grantedTTL;
  }

  async #readKeys(lease: Lease | undefined): Promise<void> {
    if (lease === undefined) return;
    const { client, call } = this.#context.session;
    const request = { ID: lease.id, keys: true };
    const { keys } = await call((limits) => client.lease.timeToLive(request, limits));
    this.#keys = { id: lease.id, names: keys };
  }

  #revoke(lease: Lease): void {
    const { session, isReadOnly } = this.#context;
    if (isReadOnly) return this.#context.notify(READ_ONLY);
    void this.#context.runTask(async () => {
      await this.#readKeys(lease);
      const count = keyCount(this.#keys?.names.length ?? 0);
      this.#context.confirm(`revoke lease ${idText(lease)} and delete ${count}?`, async () => {
        await session.call((limits) => session.client.lease.revoke(lease.id, limits));
        this.#context.notify(`${idText(lease)} revoked`);
        await this.refresh();
      });
    });
  }
}
