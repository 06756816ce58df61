/**
 * Terminal colors. Pipes, files and programs get plain text. Styled text contains markers that become colors
 * on output: see `escape.ts`.
 */
import { styleMarker } from "./escape.ts";

export interface Style {
  readonly good: (text: string) => string;
  readonly bad: (text: string) => string;
  readonly strong: (text: string) => string;
  readonly dim: (text: string) => string;
}

const identity = (text: string): string => text;

export const unstyled: Style = { good: identity, bad: identity, strong: identity, dim: identity };

function styled(on: number, off: number): (text: string) => string {
  const [open, close] = [styleMarker(on), styleMarker(off)];
  // A nested style may end with the same SGR reset code, so reapply this style after it.
  return (text) => (text === "" ? "" : open + text.replaceAll(close, close + open) + close);
}

export const colored: Style = {
  good: styled(32, 39),
  bad: styled(31, 39),
  strong: styled(1, 22),
  dim: styled(2, 22),
};

/**
 * Returns the style for an output stream. chalk detects color support from TERM, NO_COLOR and FORCE_COLOR,
 * and is loaded only for terminals.
 */
export async function detectStyle(
  output: "stdout" | "stderr",
  isTTY: boolean,
  env: NodeJS.ProcessEnv,
): Promise<Style> {
  const noColor = env["NO_COLOR"];
  if (!isTTY || (noColor !== undefined && noColor !== "")) return unstyled;
  const { default: stdout, chalkStderr } = await import("chalk");
  const chalk = output === "stdout" ? stdout : chalkStderr;
  return chalk.level === 0 ? unstyled : colored;
}
