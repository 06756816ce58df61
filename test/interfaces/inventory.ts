/** The public names of one source tree, and their text form. */

const WIDTH = 120;
const INDENT = "    ";

/** Names grouped by owner, such as the flags of `command kvorumctl get`. An owner may have no names. */
export class Inventory {
  readonly owners: Map<string, Set<string>> = new Map();

  static parse(text: string): Inventory {
    const inventory = new Inventory();
    for (const line of text.replaceAll(`\n${INDENT}`, " ").split("\n")) {
      if (line === "" || line.startsWith("#")) continue;
      const [, owner, names = ""] = /^(.+?):(?: (.*))?$/.exec(line) ?? [];
      if (owner === undefined) throw new Error(`expected "OWNER: NAME ...", found "${line}"`);
      inventory.add(owner, names.split(" ").filter(Boolean));
    }
    return inventory;
  }

  add(owner: string, names: Iterable<string>): void {
    this.owners.set(owner, new Set([...(this.owners.get(owner) ?? []), ...names]));
  }

  has(owner: string, name?: string): boolean {
    const names = this.owners.get(owner);
    return names !== undefined && (name === undefined || names.has(name));
  }

  /** Returns the owners and names that `has` rejects. */
  without(has: (owner: string, name?: string) => boolean): Inventory {
    const rest = new Inventory();
    for (const [owner, names] of this.owners) {
      const missing = [...names].filter((name) => !has(owner, name));
      if (missing.length > 0 || !has(owner)) rest.add(owner, missing);
    }
    return rest;
  }

  format(): string[] {
    return [...this.owners.keys()].sort().flatMap((owner) => {
      const lines = [`${owner}:`];
      for (const name of [...this.owners.get(owner)!].sort()) {
        if (lines.at(-1)!.length + name.length >= WIDTH) lines.push(INDENT + name);
        else lines.push(`${lines.pop()} ${name}`);
      }
      return lines;
    });
  }
}
