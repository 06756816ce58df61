/** The table of `watch --live`. It is drawn below the shell prompt and stays on screen after the command exits. */
import type { WatchResponse } from "@kvorum/proto";
import { escapeCell } from "../../io/escape.ts";
import { formatAge } from "../../printers/format-age.ts";
import { displayWidth } from "../../printers/display-width.ts";
import {
  type CellStyle,
  escapeFrame,
  type Frame,
  singlePaneFrame,
  type Line,
  textLine,
} from "../frame.ts";
import { terminalSize } from "../terminal/terminal-size.ts";
import type { LiveRow, LiveRows } from "./live-rows.ts";

/** The title, the header, the count of hidden rows, and the cursor's line. */
const RESERVED_LINES = 4;
const [VERSION_WIDTH, REVISION_WIDTH, AGE_WIDTH] = [8, 14, 7];
/** The three numeric columns with their gaps. */
const NUMBERS_WIDTH = VERSION_WIDTH + REVISION_WIDTH + AGE_WIDTH + 3;
const [KEY_FRACTION, KEY_WIDTH_MIN] = [0.45, 10];
/** How long a changed row is highlighted. */
const HIGHLIGHT_MS = 3_000;
/** The minimum interval between frames. */
const FRAME_INTERVAL_MS = 100;
/** The redraw interval when nothing changes, which keeps the displayed ages current. */
const IDLE_INTERVAL_MS = 1_000;

export interface LiveTableOptions {
  readonly title: string;
  readonly rows: LiveRows;
  readonly responses: AsyncIterable<WatchResponse>;
  /** True if stdin is a terminal, so that `q` can quit. */
  readonly hasKeyboard: boolean;
}

function tableLine(values: readonly string[], columns: number, style?: CellStyle): Line {
  const keyWidth = Math.max(KEY_WIDTH_MIN, Math.floor((columns - NUMBERS_WIDTH) * KEY_FRACTION));
  const numbers = [VERSION_WIDTH, REVISION_WIDTH, AGE_WIDTH];
  const layout = [
    { width: keyWidth },
    {},
    ...numbers.map((width) => ({ width, alignRight: true })),
  ];
  return { cells: values.map((text, i) => ({ ...layout[i], text, style })) };
}

function rowLine(row: LiveRow, now: number, columns: number): Line {
  const { key, value, modRevision, changedAt, isDeleted } = row;
  const version = isDeleted ? "deleted" : String(row.version);
  const age = changedAt === undefined ? "before" : formatAge(changedAt, now);
  const isRecent = changedAt !== undefined && now - changedAt < HIGHLIGHT_MS;
  const style = isDeleted ? "bad" : isRecent ? "good" : undefined;
  return tableLine([key, value, version, String(modRevision), age], columns, style);
}

function tableFrame({ title, rows }: LiveTableOptions, now: number): Frame {
  const { columns, rows: height } = terminalSize();
  const visible = rows.visible(now);
  const capacity = Math.max(1, height - RESERVED_LINES);
  const titleWidth = Math.min(displayWidth(escapeCell(title)) + 1, columns - 1);
  const summary = `${rows.keyCount} keys, revision ${rows.revision}, q quits`;
  const lines: Line[] = [
    {
      cells: [
        { text: title, width: titleWidth, style: "strong" },
        { text: summary, style: "dim" },
      ],
    },
    tableLine(["KEY", "VALUE", "VERSION", "REVISION", "CHANGED"], columns, "strong"),
    ...visible.slice(0, capacity).map((row) => rowLine(row, now, columns)),
  ];
  const hidden = visible.length - capacity;
  if (hidden > 0) lines.push(textLine(`… and ${hidden} more with older changes`, "dim"));
  return singlePaneFrame(lines, columns - 1);
}

/** Displays the table until the user quits or the stream ends. Rejects if the stream fails. */
export async function showLiveTable(options: LiveTableOptions): Promise<void> {
  const { mount } = await import("../terminal/ink-renderer.ts");
  const onKey = (key: string): void => {
    if (key === "q" || key === "Q") view.unmount();
  };
  const view = mount(options.hasKeyboard ? onKey : undefined);
  let nextFrameAt = 0;
  const draw = (): void => {
    const now = performance.now();
    if (now < nextFrameAt) return;
    nextFrameAt = now + IDLE_INTERVAL_MS;
    view.update(escapeFrame(tableFrame(options, now)));
  };
  const consumeEvents = async (): Promise<void> => {
    for await (const { events } of options.responses) {
      options.rows.apply(events, performance.now());
      nextFrameAt = 0;
    }
  };
  draw();
  using _timer = setInterval(draw, FRAME_INTERVAL_MS);
  try {
    await Promise.race([consumeEvents(), view.exited]);
  } finally {
    view.unmount();
  }
}
