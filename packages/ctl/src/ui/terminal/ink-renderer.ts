/** Renders frames and decodes keys with ink. Load it with `import()`: ink and React are slow to load. */
import { isDeepStrictEqual } from "node:util";
import { Box, type Key as InkKey, render, type RenderOptions, Text, useInput } from "ink";
import { createElement as h, Fragment, memo, type ReactNode } from "react";
import type { Cell, CellStyle, Frame, Line, Pane } from "../frame.ts";
import { terminalSize } from "./terminal-size.ts";

/** A key press: the typed character ("a", "日"), or a name such as "up", "return", "escape" or "ctrl-d". */
export type Key = string;

const KEY_NAMES: readonly (readonly [keyof InkKey, Key])[] = [
  ["upArrow", "up"],
  ["downArrow", "down"],
  ["leftArrow", "left"],
  ["rightArrow", "right"],
  ["pageUp", "pageup"],
  ["pageDown", "pagedown"],
  ["home", "home"],
  ["end", "end"],
  ["return", "return"],
  ["tab", "tab"],
  ["backspace", "backspace"],
];
const CONTROL_NAMES: Readonly<Record<string, Key>> = {
  "\r": "return",
  "\n": "return",
  "\t": "tab",
  "\b": "backspace",
  "\x7f": "backspace",
};

/** Characters that arrive together, as from a paste, are one event. */
function decodeKeys(input: string, key: InkKey): Key[] {
  if (key.escape) return ["escape"];
  const name = KEY_NAMES.find(([flag]) => key[flag])?.[1];
  if (key.ctrl) return [`ctrl-${name ?? input}`];
  if (key.meta) return [`alt-${name ?? input}`];
  return name === undefined ? Array.from(input, decodeCharacter) : [name];
}

function decodeCharacter(character: string): Key {
  const code = character.charCodeAt(0);
  const control = code < 0x20 ? `ctrl-${String.fromCharCode(code + 0x60)}` : "unknown";
  return CONTROL_NAMES[character] ?? (/\p{C}/u.test(character) ? control : character);
}

function Keyboard({ onKey }: { onKey: (key: Key) => void }): ReactNode {
  useInput((input, key) => decodeKeys(input, key).forEach((each) => onKey(each)));
  return null;
}

const STYLES: Readonly<Record<CellStyle, object>> = {
  good: { color: "green" },
  bad: { color: "red" },
  strong: { bold: true },
  dim: { dimColor: true },
};
const SELECTED = { color: "cyan", bold: true };

function renderCell({ text, width, alignRight, style }: Cell, isSelected: boolean): ReactNode {
  const size =
    width === undefined ? { flexGrow: 1, flexBasis: 0, minWidth: 0 } : { width, flexShrink: 0 };
  const look = isSelected ? SELECTED : style && STYLES[style];
  return h(
    Box,
    { ...size, height: 1, justifyContent: alignRight === true ? "flex-end" : "flex-start" },
    h(Text, { wrap: "truncate-end", ...look }, text),
  );
}

const LineView = memo(
  ({ cells, isSelected = false }: Line): ReactNode =>
    h(Box, { height: 1, columnGap: 1 }, ...cells.map((cell) => renderCell(cell, isSelected))),
  isDeepStrictEqual,
);

function renderPane({ row, column, width, lines }: Pane): ReactNode {
  return h(
    Box,
    { position: "absolute", marginTop: row, marginLeft: column, width, flexDirection: "column" },
    ...lines.map((line) => h(LineView, line)),
  );
}

export interface View {
  /** The frame must have passed through `escapeFrame`. */
  readonly update: (frame: Frame) => void;
  /** ink also unmounts when the process exits, crashes or receives a fatal signal. */
  readonly unmount: () => void;
  /** Resolves after unmounting, and rejects if rendering fails. */
  readonly exited: Promise<unknown>;
}

/** Without `onKey`, stdin is not read. */
export function mount(onKey: ((key: Key) => void) | undefined, options: RenderOptions = {}): View {
  const root = (frame?: Frame): ReactNode =>
    h(
      Fragment,
      null,
      onKey && h(Keyboard, { onKey }),
      frame && h(Box, { width: frame.columns, height: frame.rows }, ...frame.panes.map(renderPane)),
    );
  // A pseudo-terminal may report no size, and ink would then run tput for each frame.
  Object.assign(process.stdout, terminalSize());
  // If CI is set, ink would otherwise draw nothing until it exits.
  const ink = render(root(), { interactive: true, incrementalRendering: true, ...options });
  return {
    update: (frame) => ink.rerender(root(frame)),
    unmount: () => ink.unmount(),
    exited: ink.waitUntilExit(),
  };
}
