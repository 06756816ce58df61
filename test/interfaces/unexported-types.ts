/** Finds the types that an entry point's public signatures name, but that a program cannot import from it. */
import { type Node, SyntaxKind } from "typescript/ast";
import { ModifierFlags, type Symbol, SymbolFlags } from "typescript/sync";
import type { SourceTree } from "./source-tree.ts";

type Parts = Partial<Record<"name" | "body" | "initializer" | "typeName" | "expression", Node>> & {
  readonly modifierFlags?: number;
};

function isHidden(node: Node): boolean {
  const { name, modifierFlags = 0 } = node as Parts;
  if (name?.kind === SyntaxKind.PrivateIdentifier) return true;
  if ((modifierFlags & ModifierFlags.NonPublicAccessibilityModifier) !== 0) return true;
  return node.getSourceFile().text.slice(node.pos, node.getStart()).includes("@internal");
}

/** With `isolatedDeclarations`, a signature spells out its types, so bodies and initializers add none. */
function findTypeNames(node: Node, isConstructible: boolean, found: Node[] = []): Node[] {
  if (isHidden(node) || (node.kind === SyntaxKind.Constructor && !isConstructible)) return found;
  const { body, initializer, typeName, expression } = node as Parts;
  if (node.kind === SyntaxKind.TypeReference) found.push(typeName!);
  if (node.kind === SyntaxKind.ExpressionWithTypeArguments) found.push(expression!);
  node.forEachChild((child) => {
    if (child !== body && child !== initializer) findTypeNames(child, isConstructible, found);
  });
  return found;
}

/** Returns lines such as "WatchInput in WatchOptions". */
export async function findUnexportedTypes(tree: SourceTree, entryPoint: string): Promise<string[]> {
  const { checker, program } = tree.project;
  const file = tree.entryPoints.get(entryPoint)!;
  const resolve = (symbol: Symbol): Symbol =>
    (symbol.flags & SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol);
  const values = (await import(file)) as object;
  const exported = checker.getExportsOfModule(
    checker.getSymbolAtLocation(program.getSourceFile(file)!)!,
  );
  const symbols = new Set(exported.map(resolve));
  // A wrapper of the same name counts, as with `Session`, which only adds a default type argument.
  const names = new Set(exported.map(({ name }) => name));
  const missing: string[] = [];
  for (const { name, declarations } of symbols) {
    const nodes = declarations
      .map((each) => each.resolve()!)
      // Callers do not see the implementation of an overloaded function.
      .filter((node, index) => index === 0 || (node as Parts).body === undefined)
      .flatMap((node) => findTypeNames(node, name in values));
    for (const used of checker.getSymbolAtLocation(nodes).map((symbol) => resolve(symbol!))) {
      if (symbols.has(used) || (used.flags & SymbolFlags.TypeParameter) !== 0) continue;
      if (!used.declarations.some(({ path }) => tree.owns(path))) continue;
      if (names.has(used.name)) symbols.add(used);
      else missing.push(`${used.name} in ${name}`);
    }
  }
  return [...new Set(missing)];
}
