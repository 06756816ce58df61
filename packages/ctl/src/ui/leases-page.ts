/** The leases page: leases with their remaining TTL and attached keys. */
import { formatKey, formatKeyCount } from "../printers/format-key.ts";
import { leaseId } from "../printers/table-data.ts";
import { SelectList } from "./select-list.ts";
import { type Hint, type Page, READ_ONLY_MESSAGE, type UiContext } from "./context.ts";
import { LatestTaskRunner } from "./latest-task-runner.ts";
import { EMPTY_LINE, type Line, type Pane, type Size, textLine } from "./frame.ts";
import { summarizeError } from "../session/error-summary.ts";
import { splitView } from "./split-view.ts";
import type { Key } from "./terminal/ink-renderer.ts";

interface Lease {
  readonly id: bigint;
  /** The remaining TTL in seconds; undefined until it has been read. */
  ttl?: number;
  grantedTtl?: number;
}

const SECONDS_WIDTH = 9;
const formatId = ({ id }: Lease): string => leaseId(id);
const formatSeconds = (value: number | undefined): string =>
  value === undefined ? "" : `${value} s`;
const TTL_COLUMN = { width: SECONDS_WIDTH, alignRight: true };
const HEADER: Line = {
  cells: [
    { text: " ", width: 1 },
    { text: "LEASE", style: "strong" },
    { text: "TTL", ...TTL_COLUMN, style: "strong" },
    { text: "GRANTED", ...TTL_COLUMN, style: "strong" },
  ],
};

export class LeasesPage implements Page {
  readonly name = "leases";
  readonly hints: readonly Hint[];
  readonly #context: UiContext;
  readonly #loader = new LatestTaskRunner();
  readonly #leases = new SelectList<Lease>({
    getName: formatId,
    cells: (lease) => [
      { text: formatId(lease) },
      { text: formatSeconds(lease.ttl), ...TTL_COLUMN },
      { text: formatSeconds(lease.grantedTtl), ...TTL_COLUMN },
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
      const { leases } = await call((options) => client.lease.leases(options));
      const previous = new Map(this.#leases.items.map((lease) => [lease.id, lease]));
      this.#leases.items = leases.map(({ ID }) => previous.get(ID) ?? { id: ID });
      this.#isLoaded = true;
      this.#errorMessage = "";
      await Promise.all(this.#visible.map((lease) => this.#readTtl(lease)));
      await this.#readKeys(this.#leases.selected);
    } catch (error) {
      this.#errorMessage = summarizeError(error);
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
    const placeholder = this.#isLoaded ? "no leases" : "…";
    if (this.#errorMessage !== "") list.push(textLine(this.#errorMessage, "bad"));
    else if (this.#visible.length === 0) list.push(textLine(placeholder, "dim"));
    return splitView(size, list, selected === undefined ? [] : this.#keyLines(selected));
  }

  #keyLines(selected: Lease): readonly Line[] {
    const names = this.#keys?.id === selected.id ? this.#keys.names : undefined;
    const count = names === undefined ? "…" : `${formatKeyCount(names.length)} attached`;
    const keys = (names ?? []).map((name) => textLine(formatKey(name)));
    return [textLine(formatId(selected), "strong"), textLine(count, "dim"), EMPTY_LINE, ...keys];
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
    const response = await call((options) => client.lease.timeToLive({ ID: lease.id }, options));
    lease.ttl = Math.max(response.TTL, 0);
    lease.grantedTtl = response.grantedTTL;
  }

  async #readKeys(lease: Lease | undefined): Promise<void> {
    if (lease === undefined) return;
    const { client, call } = this.#context.session;
    const request = { ID: lease.id, keys: true };
    const { keys } = await call((options) => client.lease.timeToLive(request, options));
    this.#keys = { id: lease.id, names: keys };
  }

  #revoke(lease: Lease): void {
    const { session, isReadOnly } = this.#context;
    if (isReadOnly) return this.#context.notify(READ_ONLY_MESSAGE);
    void this.#context.runTask(async () => {
      await this.#readKeys(lease);
      const count = formatKeyCount(this.#keys?.names.length ?? 0);
      this.#context.confirm(`revoke lease ${formatId(lease)} and delete ${count}?`, async () => {
        await session.call((options) => session.client.lease.revoke(lease.id, options));
        this.#context.notify(`${formatId(lease)} revoked`);
        await this.refresh();
      });
    });
  }
}
