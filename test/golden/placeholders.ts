/**
 * Named placeholders for values that differ between runs, such as IDs, addresses and directories. They are
 * used in command lines and in recorded output.
 */

const ID_DIGITS = 16;

export class Placeholders {
  readonly #values = new Map<string, string>();
  /** Each way that a value may be printed, with its placeholder name. Longest first. */
  #printedForms: (readonly [text: string, name: string])[] = [];

  set(name: string, text: string): void {
    this.#values.set(name, text);
    this.#addPrintedForm(text, name);
  }

  /** Sets an ID, which etcd's tools print in both decimal and hexadecimal. */
  setId(name: string, id: bigint): void {
    const hex = id.toString(16);
    this.#values.set(name, hex);
    this.#values.set(`${name}Dec`, id.toString());
    this.#addPrintedForm(hex.padStart(ID_DIGITS, "0"), name);
    this.#addPrintedForm(hex, name);
    this.#addPrintedForm(id.toString(), `${name}Dec`);
  }

  #addPrintedForm(text: string, name: string): void {
    this.#printedForms.push([text, name]);
    this.#printedForms.sort(([a], [b]) => b.length - a.length);
  }

  /** Replaces placeholders with their values. */
  expand(text: string): string {
    return text.replaceAll(/\{(\w+)\}/g, (match, name: string) => this.#values.get(name) ?? match);
  }

  /** Replaces values with their placeholders. */
  mask(text: string): string {
    let masked = text;
    for (const [value, name] of this.#printedForms) masked = masked.replaceAll(value, `{${name}}`);
    return masked;
  }
}
