/** Splits an unfinished command line of bash or zsh into words. Nothing is expanded or evaluated: `$x` is text. */
import { escapeCell } from "../io/escape.ts";

/** The kind of quote that is open at a position in the line. */
export type Quote = "" | "'" | '"' | "$'";

export interface ShellLine {
  /** The words with quotes and escapes removed. The last one is being typed and may be empty. */
  readonly words: readonly string[];
  /** The quote that is open at the end of the line. */
  readonly quote: Quote;
  /**
   * The leading part of the last word, which bash keeps when it inserts a completion. It ends at the open quote or,
   * without one, at the last word break.
   */
  readonly keptPrefix: string;
}

/** The escape sequences within each kind of quote. A trailing backslash is an incomplete escape. */
const ESCAPES: Readonly<Record<Quote, RegExp | undefined>> = {
  "": /^\\(.|$)/su,
  '"': /^\\([$`"\\\n]|$)/,
  "$'": /^\\(['"\\]|$)/,
  "'": undefined,
};

const OPENING_QUOTE = /^(?:\$?'|")/;

/** `breaks` are the characters of bash's COMP_WORDBREAKS. */
export function splitLine(line: string, breaks = ""): ShellLine {
  const words: string[] = [];
  let [word, isInWord, quote] = ["", false, "" as Quote];
  let [breakOffset, quoteOffset] = [0, 0];
  for (let pos = 0; pos < line.length;) {
    const rest = line.slice(pos);
    const character = rest.charAt(0);
    const escape = ESCAPES[quote]?.exec(rest) ?? undefined;
    const opening = quote === "" ? OPENING_QUOTE.exec(rest)?.[0] : undefined;
    pos += (escape?.[0] ?? opening ?? character).length;
    if (escape?.[1] === "\n") continue;
    if (quote === "" && " \t\n".includes(character)) {
      if (isInWord) words.push(word);
      [word, isInWord, breakOffset] = ["", false, 0];
      continue;
    }
    isInWord = true;
    if (escape !== undefined) word += escape[1] ?? "";
    else if (opening !== undefined) [quote, quoteOffset] = [opening as Quote, word.length];
    else if (character === quote.at(-1)) quote = "";
    else {
      word += character;
      // Readline keeps "$" and "@" in the text that it replaces, unlike other word breaks.
      const isBreak = quote === "" && breaks.includes(character);
      if (isBreak) breakOffset = word.length - ("$@".includes(character) ? 1 : 0);
    }
  }
  return {
    words: [...words, word],
    quote,
    keptPrefix: word.slice(0, quote === "" ? breakOffset : quoteOffset),
  };
}

function escapeInQuote(text: string, quote: Quote): string {
  switch (quote) {
    case "":
      return text.replaceAll(/[^\w@%+=:,./\u0080-\uffff-]/g, "\\$&");
    case '"':
      // Within double quotes, "!" cannot be escaped from history expansion.
      return text.replaceAll(/[$`"\\]/g, "\\$&").replaceAll("!", String.raw`"\!"`);
    case "'":
      return text.replaceAll("'", String.raw`'\''`);
    case "$'":
      return text.replaceAll("\\", "\\\\").replaceAll("'", String.raw`\x27`);
  }
}

/** Returns the text that bash must insert so that the last word becomes `candidate`. */
export function bashReply(candidate: string, { quote, keptPrefix }: ShellLine): string {
  const reply = escapeInQuote(candidate.slice(keptPrefix.length), quote);
  const mark = quote.at(-1);
  if (mark === undefined) return reply;
  // Readline treats a leading quote in a reply as the opening quote, and a trailing one as the closing quote.
  return `${reply.startsWith(mark) ? mark : ""}${reply}${reply.endsWith(mark) ? mark : ""}`;
}

/** Unprintable names are not offered: shells print candidates verbatim, and escaping would change the name. */
export const isPrintable = (name: string): boolean => escapeCell(name) === name;
