/** Draws lines of the `ui` command. Loaded with ink, for this command alone. */
import { Box, renderToString, Text } from "ink";
import type { ReactNode } from "react";
import type { Cell, Line, Look } from "../frame.ts";

const LOOKS: Readonly<Record<Look, object>> = {
  good: { color: "green" },
  bad: { color: "red" },
  strong: { bold: true },
  dim: { dimColor: true },
};
const CHOSEN = { color: "cyan", bold: true };

function CellView({ cell, isChosen }: { cell: Cell; isChosen: boolean }): ReactNode {
  const { text, width, isRight = false, look } = cell;
  const size =
    width === undefined ? { flexGrow: 1, flexBasis: 0, minWidth: 0 } : { width, flexShrink: 0 };
  const style = isChosen ? CHOSEN : look && LOOKS[look];
  return (
    <Box {...size} height={1} justifyContent={isRight ? "flex-end" : "flex-start"}>
      <Text wrap="truncate-end" {...style}>
        {text}
      </Text>
    </Box>
  );
}

function LineView({ line, width }: { line: Line; width: number }): ReactNode {
  return (
    <Box width={width} height={1} columnGap={1}>
      {line.cells.map((cell, i) => (
        <CellView key={i} cell={cell} isChosen={line.isChosen === true} />
      ))}
    </Box>
  );
}

/** One text for each line, with colours if the terminal has them. */
export function drawLines(lines: readonly Line[], width: number): readonly string[] {
  const view = (
    <Box flexDirection="column" width={width}>
      {lines.map((line, i) => (
        <LineView key={i} line={line} width={width} />
      ))}
    </Box>
  );
  return renderToString(view, { columns: width }).split("\n");
}
