/**
 * Named placeholders for values that differ between runs, such as IDs, addresses and directories. They are
 * used in command lines and in recorded output.
 */

const ID_DIGITS = 16;

export class Known {
  readonly #values = new Map<string, string>();
  /** The printed forms of the values, longest first. */
  #written: (readonly [text: string, name: string])[] = [];

  set(name: string, text: string): void {
    this.#values.set(name, text);
    this.#write(text, name);
  }

  /** Sets an ID, which etcd's tools print in both decimal and hexadecimal. */
  setId(name: string, id: bigint): void {
    const hex = id.toString(16);
    this.#values.set(name, hex);
    this.#values.set(`${name}Dec`, id.toString());
    this.#write(hex.padStart(ID_DIGITS, "0"), name);
    this.#write(hex, name);
    this.#write(id.toString(), `${name}Dec`);
  }

  #write(text: string, name: string): void {
    this.#written.push([text, name]);
    this.#written.sort(([a], [b]) => b.length - a.length);
  }

  /** Replaces placeholders with their values. */
  fill(text: string): string {
    return text.replaceAll(/\{(\w+)\}/g, (whole, name: string) => this.#values.get(name) ?? whole);
  }

  /** Replaces values with their placeholders. */
  hide(text: string): string {
    let hidden = text;
    for (const [value, name] of this.#written) hidden = hidden.replaceAll(value, `{${name}}`);
    return hidden;
  }
}
