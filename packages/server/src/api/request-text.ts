import type { FieldInfo, MessageType } from "@kvorum/proto";
import { quoteBytes } from "../lib/quote-bytes.ts";

/**
 * Formats a message in protobuf text format for logging. Values are replaced by their sizes, because log
 * readers may not be authorized to read the data.
 */
export function requestText<T>(type: MessageType<T>, message: T): string {
  const values = message as Readonly<Record<string, unknown>>;
  return type
    .fields()
    .flatMap((field) => {
      const value = values[field.localName];
      const all = field.repeated ? (value as readonly unknown[]) : [value];
      return all
        .filter((item) => field.repeated || isSet(item))
        .map((item) => formatField(field, item));
    })
    .join(" ");
}

function isSet(value: unknown): boolean {
  if (value instanceof Uint8Array) return value.length > 0;
  return Boolean(value);
}

function formatField(field: FieldInfo, value: unknown): string {
  const { enumType, messageType, name } = field;
  if (messageType !== undefined) return `${name}:{${requestText(messageType, value)}}`;
  if (value instanceof Uint8Array) {
    return name === "value" ? `value_size:${value.length}` : `${name}:${quoteBytes(value)}`;
  }
  const label = Object.entries(enumType ?? {}).find(([, number]) => number === value)?.[0];
  return `${name}:${label ?? String(value)}`;
}
