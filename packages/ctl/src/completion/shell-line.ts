/** Splits an unfinished command line of bash or zsh into words. Nothing is expanded or evaluated: `$x` is text. */

/** The quotes that are open at some place in a line. */
export type Quote = "" | "'" | '"' | "$'";

export interface ShellLine {
  /** Without their quotes and backslashes. The last one is being typed, and may be empty. */
  readonly words: readonly string[];
  /** The quote that is open at the end of the line. */
  readonly quote: Quote;
  /** The start of the last word that bash leaves in place: up to the open quote, or else to the last word break. */
  readonly kept: string;
}

/** The escapes of each kind of quotes. At the end of the line, a backslash has yet to get its character. */
const ESCAPES: Readonly<Record<Quote, RegExp | undefined>> = {
  "": /^\\(.|$)/su,
  '"': /^\\([$`"\\\n]|$)/,
  "$'": /^\\(['"\\]|$)/,
  "'": undefined,
};

const OPENING = /^(?:\$?'|")/;

/** `breaks` are the characters of bash's COMP_WORDBREAKS. */
export function splitLine(line: string, breaks = ""): ShellLine {
  const words: string[] = [];
  let [word, isInWord, quote] = ["", false, "" as Quote];
  let [atBreak, atQuote] = [0, 0];
  for (let at = 0; at < line.length; ) {
    const rest = line.slice(at);
    const character = rest.charAt(0);
    const escape = ESCAPES[quote]?.exec(rest) ?? undefined;
    const opening = quote === "" ? OPENING.exec(rest)?.[0] : undefined;
    at += (escape?.[0] ?? opening ?? character).length;
    if (escape?.[1] === "\n") continue;
    if (quote === "" && " \t\n".includes(character)) {
      if (isInWord) words.push(word);
      [word, isInWord, atBreak] = ["", false, 0];
      continue;
    }
    isInWord = true;
    if (escape !== undefined) word += escape[1] ?? "";
    else if (opening !== undefined) [quote, atQuote] = [opening as Quote, word.length];
    else if (character === quote.at(-1)) quote = "";
    else {
      word += character;
      // Readline keeps "$" and "@" in the text that it replaces, unlike other word breaks.
      const isBreak = quote === "" && breaks.includes(character);
      if (isBreak) atBreak = word.length - ("$@".includes(character) ? 1 : 0);
    }
  }
  return { words: [...words, word], quote, kept: word.slice(0, quote === "" ? atBreak : atQuote) };
}

function quotedWithin(text: string, quote: Quote): string {
  switch (quote) {
    case "":
      return text.replaceAll(/[^\w@%+=:,./\u0080-\uffff-]/g, "\\$&");
    case '"':
      // Within double quotes, nothing keeps "!" from being a history expansion.
      return text.replaceAll(/[$`"\\]/g, "\\$&").replaceAll("!", String.raw`"\!"`);
    case "'":
      return text.replaceAll("'", String.raw`'\''`);
    case "$'":
      return text.replaceAll("\\", "\\\\").replaceAll("'", String.raw`\x27`);
  }
}

/** The text that bash must insert in place of the typed one, for the last word to become `candidate`. */
export function bashReply(candidate: string, { quote, kept }: ShellLine): string {
  const reply = quotedWithin(candidate.slice(kept.length), quote);
  const mark = quote.at(-1);
  if (mark === undefined) return reply;
  // Readline takes a quote at the start of a reply for the opening one, and one at its end for the closing one.
  return `${reply.startsWith(mark) ? mark : ""}${reply}${reply.endsWith(mark) ? mark : ""}`;
}
