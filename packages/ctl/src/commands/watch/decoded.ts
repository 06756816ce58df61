/** `watch --decode`: prints each event's object. */
import type { Event } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import type { Style } from "../../io/style.ts";
import type { Decoder } from "../../kubernetes/decoder.ts";
import { watchDocuments } from "../../printers/plain/key-documents.ts";
import { decodedDocument, documentHeader } from "../shared/decoded-documents.ts";
import type { ResponsePrinter } from "./changes.ts";

/** Each document ends with its separator, so that a reader need not wait for the next event. */
function formatEvent({ type, kv, prevKv }: Event, decoder: Decoder, style: Style): string[] {
  if (kv === undefined) return [];
  const previous = prevKv ? [...decodedDocument(prevKv, decoder, style, ", previous"), "---"] : [];
  const current =
    type === 0 ? decodedDocument(kv, decoder, style) : [documentHeader(kv, ", deleted", style)];
  return [...previous, ...current, "---"];
}

export function createDecodedPrinter({ print }: CommandContext, decoder: Decoder): ResponsePrinter {
  const decode = (key: Uint8Array, value: Uint8Array) =>
    decoder.decode(key, value)?.fields("value");
  return async (response) => {
    if (response.created) return;
    if (response.events.length === 0) return print({ kind: "watch", response });
    for (const event of response.events) {
      await print({
        kind: "listing",
        lines: (style) => formatEvent(event, decoder, style),
        json: () => watchDocuments({ ...response, events: [event] }, decode)[0]?.fields,
      });
    }
  };
}
