import type { MessageType } from "../../packages/proto/src/wire/message-type.ts";

type Codec = MessageType<unknown>;

/** Stands for a generated message type in kvorumctl's bundle, and loads its functions on first use. */
export class LazyMessage implements Codec {
  readonly #name: string;
  readonly #load: () => Readonly<Record<string, Codec>>;
  #loaded: Codec | undefined;

  constructor(name: string, load: () => Readonly<Record<string, Codec>>) {
    this.#name = name;
    this.#load = load;
  }

  get #codec(): Codec {
    return (this.#loaded ??= this.#load()[`${this.#name}$`]!);
  }

  get typeName(): Codec["typeName"] {
    return this.#codec.typeName;
  }

  get create(): Codec["create"] {
    return this.#codec.create;
  }

  get write(): Codec["write"] {
    return this.#codec.write;
  }

  get read(): Codec["read"] {
    return this.#codec.read;
  }

  get encode(): Codec["encode"] {
    return this.#codec.encode;
  }

  get decode(): Codec["decode"] {
    return this.#codec.decode;
  }

  get fields(): Codec["fields"] {
    return this.#codec.fields;
  }
}
