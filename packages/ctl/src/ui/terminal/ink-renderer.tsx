/** Renders frames and decodes keys with ink. Load it with `import()`: ink and React are slow to load. */
import { isDeepStrictEqual } from "node:util";
import { Box, type Key as InkKey, render, type RenderOptions, Text, useInput } from "ink";
import { memo, type ReactNode, useLayoutEffect } from "react";
import type { Cell, CellStyle, Frame, Line } from "../frame.ts";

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
  // Most terminals send DEL for the Backspace key, and ink reports DEL as `delete`.
  ["delete", "backspace"],
];

function decodeKey(input: string, key: InkKey): Key {
  if (key.escape) return "escape";
  const name = input === "\n" ? "return" : KEY_NAMES.find(([flag]) => key[flag])?.[1];
  if (key.ctrl) return `ctrl-${name ?? input}`;
  if (key.meta) return `alt-${name ?? input}`;
  return name ?? (/^\P{C}$/u.test(input) ? input : "unknown");
}

function Keyboard({ onKey }: { onKey: (key: Key) => void }): ReactNode {
  useInput((input, key) => onKey(decodeKey(input, key)));
  return null;
}

const STYLES: Readonly<Record<CellStyle, object>> = {
  good: { color: "green" },
  bad: { color: "red" },
  strong: { bold: true },
  dim: { dimColor: true },
};
const SELECTED = { color: "cyan", bold: true };

function CellView({ cell, isSelected }: { cell: Cell; isSelected: boolean }): ReactNode {
  const { text, width, alignRight = false, style } = cell;
  const size =
    width === undefined ? { flexGrow: 1, flexBasis: 0, minWidth: 0 } : { width, flexShrink: 0 };
  return (
    <Box {...size} height={1} justifyContent={alignRight ? "flex-end" : "flex-start"}>
      <Text wrap="truncate-end" {...(isSelected ? SELECTED : style && STYLES[style])}>
        {text}
      </Text>
    </Box>
  );
}

const LineView = memo(
  ({ cells, isSelected = false }: Line): ReactNode => (
    <Box height={1} columnGap={1}>
      {cells.map((cell, i) => (
        <CellView key={i} cell={cell} isSelected={isSelected} />
      ))}
    </Box>
  ),
  isDeepStrictEqual,
);

function FrameView({ columns, rows, panes }: Frame): ReactNode {
  return (
    <Box width={columns} height={rows}>
      {panes.map(({ row, column, width, lines }, i) => (
        <Box
          key={i}
          position="absolute"
          marginTop={row}
          marginLeft={column}
          width={width}
          flexDirection="column"
        >
          {lines.map((line, j) => (
            <LineView key={j} {...line} />
          ))}
        </Box>
      ))}
    </Box>
  );
}

export interface ViewEvents {
  /** If undefined, stdin is not read. */
  readonly onKey?: ((key: Key) => void) | undefined;
  /** Called synchronously. ink also unmounts when the process exits, crashes or receives a fatal signal. */
  readonly onUnmount?: () => void;
}

function Root({ frame, onKey, onUnmount }: ViewEvents & { frame: Frame | undefined }): ReactNode {
  useLayoutEffect(() => onUnmount, [onUnmount]);
  return (
    <>
      {onKey && <Keyboard onKey={onKey} />}
      {frame && <FrameView {...frame} />}
    </>
  );
}

export interface View {
  /** The frame must have passed through `escapeFrame`. */
  readonly update: (frame: Frame) => void;
  readonly unmount: () => void;
  /** Resolves after unmounting, and rejects if rendering fails. */
  readonly exited: Promise<unknown>;
}

export function mount(events: ViewEvents, options: RenderOptions = {}): View {
  const ink = render(<Root {...events} frame={undefined} />, options);
  return {
    update: (frame) => ink.rerender(<Root {...events} frame={frame} />),
    unmount: () => ink.unmount(),
    exited: ink.waitUntilExit(),
  };
}
