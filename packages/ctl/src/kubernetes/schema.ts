/**
 * Reads the generated table of Kubernetes' protobuf messages. A line `@apps/v1` starts a section, and every other line
 * is a message: its name, and then `number:jsonName:type` for each field.
 *
 * An empty name marks an inlined message. A type is a Go scalar, `bytes`, or a message, which is qualified if it is in
 * another section. Its prefixes are `*` for a pointer, `[]` for a list, `{}` for a map, and `()` for a list that is
 * wrapped in a message. The suffix `!` marks a field that JSON includes even if it is empty.
 */

export interface FieldSchema {
  readonly name: string;
  /** Names of messages are always qualified, as in `[]v1.Container`. */
  readonly type: string;
  readonly keepsEmpty: boolean;
}

export type MessageSchema = ReadonlyMap<number, FieldSchema>;

const UNQUALIFIED_MESSAGE = /(?<=^\W*)[A-Z]\w*$/;

function parseField(text: string, section: string): [number, FieldSchema] {
  const [number, name = "", spec = ""] = text.split(":");
  const keepsEmpty = spec.endsWith("!");
  const type = (keepsEmpty ? spec.slice(0, -1) : spec).replace(
    UNQUALIFIED_MESSAGE,
    `${section}.$&`,
  );
  return [Number(number), { name, type, keepsEmpty }];
}

export class Schema {
  readonly #table: string;
  readonly #messages = new Map<string, MessageSchema>();
  #lines: ReadonlyMap<string, string> | undefined;

  constructor(table: string) {
    this.#table = table;
  }

  /** The name of a kind's message is `APIVERSION.KIND`. Messages are parsed on first use. */
  find(name: string): MessageSchema | undefined {
    const line = (this.#lines ??= this.#indexLines()).get(name);
    if (line === undefined) return undefined;
    return this.#messages.getOrInsertComputed(name, () => {
      const section = name.slice(0, name.lastIndexOf("."));
      const [, ...fields] = line.split(" ");
      return new Map(fields.map((field) => parseField(field, section)));
    });
  }

  #indexLines(): ReadonlyMap<string, string> {
    const lines = new Map<string, string>();
    let section = "";
    for (const line of this.#table.trim().split("\n")) {
      if (line.startsWith("@")) section = line.slice(1);
      else lines.set(`${section}.${line.split(" ", 1)[0]}`, line);
    }
    return lines;
  }
}

export async function loadSchema(): Promise<Schema> {
  return new Schema((await import("./schema-table.ts")).SCHEMA_TABLE);
}
