/** The main loop of `kvorumctl top` on a terminal, which shows the top page alone. */
import type { Order } from "../../diagnosis/traffic/load.ts";
import type { MemberFinder } from "../../diagnosis/traffic/member-finder.ts";
import { textLine } from "../frame.ts";
import { QUIT_KEYS, Terminal } from "../terminal/terminal.ts";
import { terminalSize } from "../terminal/terminal-size.ts";
import { TopPage } from "./top-page.ts";
import { SLOW_POLL_MS } from "../../io/pause.ts";

/** Resolves when the user quits. Restores the terminal before it resolves or rejects. */
export async function runTop(finder: MemberFinder, order: Order): Promise<void> {
  const { promise: finished, resolve: quit, reject: fail } = Promise.withResolvers<void>();
  const redraw = (): void => {
    try {
      const { columns, rows } = terminalSize();
      const hints = [textLine("s sort  q quit", "dim")];
      const body = page.panes({ columns, rows: rows - 1 });
      const footer = { row: rows - 1, column: 0, width: columns, lines: hints };
      terminal.draw({ columns, rows, panes: [...body, footer] });
    } catch (error) {
      fail(error);
    }
  };
  const page = new TopPage(() => finder.find(), redraw, order);
  using terminal = await Terminal.create({
    onKey: (key) => {
      if (QUIT_KEYS.has(key)) quit();
      else if (page.onKey(key)) redraw();
    },
    onInvalidate: redraw,
    onError: fail,
  });
  const refresh = (): void => void page.refresh().catch(fail);
  using _timer = setInterval(refresh, SLOW_POLL_MS);
  terminal.open();
  refresh();
  await finished;
}
