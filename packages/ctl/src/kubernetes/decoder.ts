/** Decodes the values that Kubernetes stores, for display. */
import { convertDefinition } from "./convert-definition.ts";
import { DecodedValue } from "./decoded-value.ts";
import { maskSecret } from "./mask-secrets.ts";
import { ProtobufDecoder } from "./protobuf.ts";
import { loadSchema, type Schema } from "./schema.ts";
import { isSecret, readStoredObject } from "./stored-object.ts";
import { getMap } from "./tree.ts";

export interface DecoderOptions {
  readonly showSecrets: boolean;
  readonly showManagedFields: boolean;
}

type Value = Uint8Array | undefined;
type Decoded = DecodedValue | undefined;

export class Decoder {
  readonly #protobuf: ProtobufDecoder;
  readonly #options: DecoderOptions;

  constructor(schema: Schema, options: DecoderOptions) {
    this.#protobuf = new ProtobufDecoder(schema);
    this.#options = options;
  }

  /** Returns undefined for a value that is not Kubernetes'. */
  decode(key: Uint8Array, value: Uint8Array): Decoded {
    return this.decodeChange(key, undefined, value)[1];
  }

  /** Decodes two versions together, so that a masked value shows whether it changed. */
  decodeChange(key: Uint8Array, before: Value, after: Value): [Decoded, Decoded] {
    const { showSecrets, showManagedFields } = this.#options;
    const values = [before, after];
    const stored = values.map((value) => value && readStoredObject(key, value, this.#protobuf));
    const objects = stored.map((each) => (each?.form === "object" ? each.object : undefined));
    const [old, now] = ["before", "after"].map((side, i) => {
      const [value, original, object] = [values[i]!, stored[i], objects[i]];
      if (object === undefined) return original && new DecodedValue(original, value, showSecrets);
      if (!showManagedFields) getMap(object, "metadata")?.delete("managedFields");
      convertDefinition(object);
      const isMasked = !showSecrets && isSecret(object);
      const shown = isMasked ? maskSecret(object, objects[1 - i], side) : object;
      return new DecodedValue({ form: "object", object: shown }, value, showSecrets);
    });
    return [old, now];
  }
}

export async function loadDecoder(options: DecoderOptions): Promise<Decoder> {
  return new Decoder(await loadSchema(), options);
}
