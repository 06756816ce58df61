/** Markdown formatting for the reference pages. A page is a list of blocks, starting with its title. */

/** Formats inline code. An empty string stays empty. */
export function code(text: string): string {
  return text === "" ? "" : `\`${text}\``;
}

export function codeBlock(language: string, text: string): string {
  return `\`\`\`${language}\n${text}\n\`\`\``;
}

/** Escapes plain text, such as `<key>` or `ETCD_*`, that Markdown would interpret. Code spans are preserved. */
export function escapeText(text: string): string {
  return text.replace(/`[^`]*`|[\\<*~]|\](?=\()/g, (match) =>
    match.length > 1 ? match : `\\${match}`,
  );
}

export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const cell = (text: string): string => text.replaceAll("|", "\\|").replace(/\s*\n\s*/g, " ");
  return [headings, headings.map(() => "---"), ...rows]
    .map((row) => `| ${row.map(cell).join(" | ")} |`)
    .join("\n");
}

/** Compares by code unit, so that the order does not depend on the locale. */
export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : Number(a.name > b.name);
}
