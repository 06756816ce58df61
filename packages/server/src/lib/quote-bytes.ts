/** Quotes a key for display. If it is not valid UTF-8, it is escaped byte by byte. */
export function quoteBytes(value: Uint8Array): string {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length);
  const text = bytes.toString();
  const escaped = text.includes("\ufffd")
    ? bytes.toString("latin1").replaceAll(/["\\]|[^ -~]/g, escapeCharacter)
    : text.replaceAll(/["\\\p{Cc}]/gu, escapeCharacter);
  return `"${escaped}"`;
}

function escapeCharacter(character: string): string {
  if (character === '"' || character === "\\") return `\\${character}`;
  if (character === "\n") return "\\n";
  return `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}`;
}
