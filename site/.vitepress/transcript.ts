/** Renders terminal sessions so that output looks different from commands, and Copy yields only the commands. */
import type { MarkdownRenderer } from "vitepress";

export interface Exchange {
  /** Such as `$ ` or `m1$ `. */
  readonly prompt: string;
  readonly command: string;
  readonly output: readonly string[];
}

const PROMPT = /^\w*\$ /;
/** Quoted text and comments are matched first, so that `<<` inside them starts no here-document. */
const HERE_DOCUMENT = /'[^']*'|"[^"]*"|\s#.*|<<<|<<-?\s*["'\\]?(\w+)["']?/g;

/** Removes the lines of one command from the front of `lines`, with its continued lines and here-documents. */
function takeCommand(lines: string[]): string {
  const taken = lines.splice(0, 1);
  while (lines.length > 0 && taken.at(-1)!.endsWith("\\")) taken.push(lines.shift()!);
  for (const [, delimiter] of taken.join("\n").matchAll(HERE_DOCUMENT)) {
    if (delimiter === undefined) continue;
    const end = lines.findIndex((line) => line.trim() === delimiter);
    if (end < 0) throw new Error(`the here-document of "${taken[0]}" does not end`);
    taken.push(...lines.splice(0, end + 1));
  }
  return taken.join("\n");
}

/** Returns nothing unless the text starts with a prompt. */
export function parseTranscript(text: string): Exchange[] {
  const lines = text.trimEnd().split("\n");
  const exchanges: Exchange[] = [];
  for (;;) {
    const prompt = PROMPT.exec(lines[0] ?? "")?.[0];
    if (prompt === undefined) return exchanges;
    const command = takeCommand(lines).slice(prompt.length);
    const next = lines.findIndex((line) => PROMPT.test(line));
    exchanges.push({ prompt, command, output: lines.splice(0, next < 0 ? lines.length : next) });
  }
}

function splitByHost(exchanges: readonly Exchange[]): Exchange[][] {
  const runs: Exchange[][] = [];
  for (const exchange of exchanges) {
    const run = runs.at(-1);
    if (run?.[0]?.prompt === exchange.prompt) run.push(exchange);
    else runs.push([exchange]);
  }
  return runs;
}

function renderExchange(md: MarkdownRenderer, { prompt, command, output }: Exchange): string {
  // VitePress's Copy button skips this class.
  const uncopied = (kind: string, text: string): string =>
    `<span class="${kind} vp-copy-ignore">${md.utils.escapeHtml(text)}</span>`;
  const highlighted = /<code>(.*)<\/code>/s.exec(md.options.highlight!(command, "sh", ""))![1];
  return [
    uncopied("prompt", prompt),
    `<span class="command">${highlighted}</span>`,
    output.length > 0 ? uncopied("output", `\n${output.join("\n")}`) : "",
  ].join("");
}

/** Each host gets a block of its own, because commands that are copied together are pasted into one shell. */
export function renderTranscript(md: MarkdownRenderer, exchanges: readonly Exchange[]): string {
  const blocks = splitByHost(exchanges).map((run) => {
    const code = run.map((exchange) => renderExchange(md, exchange)).join("\n");
    // The button copies its second sibling.
    return `<div class="language-console"><button title="Copy the commands" class="copy"></button><span class="lang"></span><pre class="vp-code" tabindex="0" v-pre><code>${code}</code></pre></div>`;
  });
  return `<div class="transcript">${blocks.join("")}</div>`;
}
