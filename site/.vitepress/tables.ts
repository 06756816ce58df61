/** Marks the tables that are too wide for a phone. There, the style sheet shows each row as a list of labeled cells. */
import type { MarkdownRenderer } from "vitepress";

type Token = ReturnType<MarkdownRenderer["parse"]>[number];

/** These are measured in characters of code. */
const PHONE_WIDTH = 36;
const CELL_PADDING = 4;

function textOf({ children }: Token): string {
  const parts = (children ?? []).filter(({ type }) => type !== "html_inline");
  return parts.map(({ content }) => content).join("");
}

/** `tokens` are those of one table, from `table_open` on. */
function labelCells(tokens: readonly Token[]): void {
  const labels: string[] = [];
  const widths: number[] = [];
  let column = 0;
  for (const [index, token] of tokens.entries()) {
    if (token.type === "tr_open") column = 0;
    if (token.type !== "th_open" && token.type !== "td_open") continue;
    const text = textOf(tokens[index + 1]!);
    const label = labels[column];
    if (token.type === "th_open") labels.push(text);
    else if (label) token.attrSet("data-label", label);
    // An inline style would also align the list.
    const alignment = token.attrGet("style")?.replace("text-align:", "align-");
    if (alignment !== undefined) {
      token.attrs = token.attrs!.filter(([name]) => name !== "style");
      token.attrSet("class", alignment);
    }
    widths[column] = Math.max(widths[column] ?? 0, text.length + CELL_PADDING);
    column++;
  }
  const width = widths.reduce((sum, next) => sum + next, 0);
  if (width > PHONE_WIDTH) tokens[0]!.attrSet("class", "wide");
}

export function markWideTables(md: MarkdownRenderer): void {
  md.core.ruler.push("wide_tables", ({ tokens }) => {
    let start = 0;
    for (const [index, { type }] of tokens.entries()) {
      if (type === "table_open") start = index;
      if (type === "table_close") labelCells(tokens.slice(start, index));
    }
  });
  // VitePress's rule would drop the class.
  md.renderer.rules["table_open"] = (tokens, index, _options, _env, renderer) =>
    `<table tabindex="0"${renderer.renderAttrs(tokens[index]!)}>\n`;
}
