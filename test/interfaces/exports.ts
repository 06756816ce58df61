/**
 * Lists the exports of every entry point, and the members that a program reaches through them. A member is a path
 * from the export: `.name` is a property, `()` a result, `(0)` a parameter, `[]` an element, `="text"` an allowed
 * string, and `::` leads from a type to the value of the same name, such as a class's static side.
 */
import { ModifierFlags, SignatureKind, type Symbol, SymbolFlags, type Type } from "typescript/sync";
import type { Inventory } from "./inventory.ts";
import type { SourceTree } from "./source-tree.ts";

type Step = readonly [name: string, type: Type | undefined];

const STEP = /\.[\w$-]+|\(\d*\)|\[\]|="[^"]*"|::/g;
/** Bounds the search in generic types, whose instantiations never repeat. */
const MAX_STEPS = 5;

export class Exports {
  readonly #tree: SourceTree;
  /** Keyed by entry point and name, as in `@kvorum/proto QueueEntry`. */
  readonly #symbols = new Map<string, Symbol>();
  readonly #steps = new Map<Type, readonly Step[]>();

  constructor(tree: SourceTree) {
    this.#tree = tree;
    const { checker, program } = tree.project;
    for (const [entryPoint, file] of tree.entryPoints) {
      const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
      for (const symbol of checker.getExportsOfModule(module)) {
        const isAlias = (symbol.flags & SymbolFlags.Alias) !== 0;
        const target = isAlias ? checker.getAliasedSymbol(symbol) : symbol;
        this.#symbols.set(`${entryPoint} ${symbol.name}`, target);
      }
    }
  }

  /** Values are listed from the loaded module, because `export type` keeps a class's symbol but not its value. */
  async listNames(inventory: Inventory): Promise<void> {
    for (const [entryPoint, file] of this.#tree.entryPoints) {
      const module = (await import(file.replace(/\.d\.ts$/, ".js"))) as object;
      inventory.add(`values ${entryPoint}`, Object.keys(module));
    }
    for (const [key, { flags }] of this.#symbols) {
      const [entryPoint, name = ""] = key.split(" ");
      if ((flags & SymbolFlags.Type) !== 0) inventory.add(`types ${entryPoint}`, [name]);
    }
  }

  /** Skips generated messages and services, whose members the protobuf schema lists. */
  listMembers(inventory: Inventory): void {
    const exported = new Set(this.#symbols.values());
    const listed = new Set<Symbol>();
    for (const [key, symbol] of this.#symbols) {
      if (listed.has(symbol) || symbol.declarations[0]?.path.includes("/src/gen/")) continue;
      listed.add(symbol);
      const paths: string[] = [];
      // The search is breadth-first, so that a type's members are listed once, under its shortest path.
      const seen = new Set<Type>();
      const queue = this.#roots(symbol).map(([path, type]) => ({ path, type, depth: 0 }));
      for (const { path, type, depth } of queue) {
        if (type === undefined || seen.has(type) || depth === MAX_STEPS) continue;
        const owner = type.getAliasSymbol() ?? type.getSymbol();
        const isListedElsewhere = owner !== undefined && owner !== symbol && exported.has(owner);
        if (isListedElsewhere) continue;
        seen.add(type);
        for (const [step, next] of this.#stepsFrom(type)) {
          if (/^[.=]/.test(step)) paths.push(path + step);
          queue.push({ path: path + step, type: next, depth: depth + (step === "" ? 0 : 1) });
        }
      }
      if (paths.length > 0) inventory.add(`members ${key}`, paths);
    }
  }

  /** Follows the path, so the names of the types on it do not matter. */
  hasMember(key: string, path = ""): boolean {
    const symbol = this.#symbols.get(key);
    if (symbol === undefined) return false;
    const follow = (steps: readonly Step[], names: readonly string[], seen: Type[]): boolean =>
      names.length === 0 ||
      steps.some(([name, type]) => {
        const next = (): readonly Step[] => (type === undefined ? [] : this.#stepsFrom(type));
        if (name === names[0]) return names.length === 1 || follow(next(), names.slice(1), []);
        return name === "" && !seen.includes(type!) && follow(next(), names, [...seen, type!]);
      });
    return follow(this.#roots(symbol), path.match(STEP) ?? [], []);
  }

  #roots(symbol: Symbol): Step[] {
    const { checker } = this.#tree.project;
    const isType = (symbol.flags & SymbolFlags.Type) !== 0;
    const roots: Step[] = isType ? [["", checker.getDeclaredTypeOfSymbol(symbol)]] : [];
    if ((symbol.flags & SymbolFlags.Value) === 0) return roots;
    return [...roots, [isType ? "::" : "", checker.getTypeOfSymbol(symbol)]];
  }

  #stepsFrom(type: Type): readonly Step[] {
    if (!this.#steps.has(type)) this.#steps.set(type, this.#findSteps(type));
    return this.#steps.get(type)!;
  }

  /** A step without a name leads to an alternative of a union. */
  #findSteps(type: Type): Step[] {
    const { checker } = this.#tree.project;
    if (type.isUnionType() || type.isIntersectionType()) {
      return type.getTypes().map((part) => ["", part]);
    }
    if (type.isStringLiteralType()) {
      return /^[^\s"]+$/.test(type.value) ? [[`="${type.value}"`, undefined]] : [];
    }
    if (!type.isObjectType()) return [];
    // The daemon's environment is not exported. `dumpWal` once took all of it, but called only four methods.
    const isOwn = ({ declarations }: Symbol): boolean =>
      declarations.every(
        ({ path }) => this.#tree.owns(path) && !/\/src\/(?:base\/)?env\//.test(path),
      );
    const symbol = type.getSymbol();
    if (type.isTypeReference() && (symbol === undefined || !isOwn(symbol))) {
      const step = symbol?.name === "Promise" ? "" : "[]";
      return checker.getTypeArguments(type).map((argument) => [step, argument]);
    }
    const properties = checker
      .getPropertiesOfType(type)
      .filter((property) => isOwn(property) && isPublic(property));
    const types = checker.getTypeOfSymbol(properties);
    // A constructor's parameters are either exported types or internal ones that no program can supply.
    const signatures = checker.getSignaturesOfType(type, SignatureKind.Call);
    return [
      ...properties.map(({ name }, index): Step => [`.${name}`, types[index]]),
      ...signatures.flatMap((signature): Step[] => [
        ["()", checker.getReturnTypeOfSignature(signature)],
        ...checker
          .getTypeOfSymbol(signature.getParameters())
          .map((parameter, index): Step => [`(${index})`, parameter]),
      ]),
    ];
  }
}

function isPublic({ name, valueDeclaration }: Symbol): boolean {
  if (!/^[\w$-]+$/.test(name) || name === "prototype") return false;
  const node = valueDeclaration?.resolve() as { modifierFlags?: number } | undefined;
  return ((node?.modifierFlags ?? 0) & ModifierFlags.Private) === 0;
}
