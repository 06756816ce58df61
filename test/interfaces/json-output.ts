/**
 * Lists the fields of kvorumctl's JSON output from its source, because running the commands would show neither
 * optional fields nor the output of a rescue or a CA rotation. A command's output is the `json` property of every
 * listing that its handler can reach. Those are typed `unknown`, so values are traced back to their object literals.
 */
import * as ast from "typescript/ast";
import { type Symbol, SymbolFlags, type Type } from "typescript/sync";
import type { Inventory } from "./inventory.ts";
import type { SourceTree } from "./source-tree.ts";

/** The arguments of the calls that are being traced, by parameter. */
type Bindings = ReadonlyMap<ast.Node, readonly [argument: ast.Node, outer: Bindings]>;
type FunctionNode = ast.Node & { parameters: readonly ast.Node[]; body?: ast.Node };

/** Deep enough for `members.certificates.names`, and a bound for recursive output such as `tree`. */
const MAX_DEPTH = 4;
/** Matches the module and export of a loader, both as written and as compiled. */
const LAZY_IMPORT = /import\("(.+?)"\).*\.(\w+)$/s;

function descendants(node: ast.Node, enter: (child: ast.Node) => boolean = () => true): ast.Node[] {
  const found: ast.Node[] = [];
  const visit = (child: ast.Node): void => {
    found.push(child);
    if (enter(child)) child.forEachChild(visit);
  };
  node.forEachChild(visit);
  return found;
}

const isFunction = (node: ast.Node): node is FunctionNode => ast.isFunctionLikeDeclaration(node);
/** True for syntax that passes on the value of its `expression`. */
const isWrapper = (node: ast.Node): node is ast.Node & { expression: ast.Node } =>
  ast.isParenthesizedExpression(node) ||
  ast.isAwaitExpression(node) ||
  ast.isSpreadElement(node) ||
  ast.isElementAccessExpression(node) ||
  ast.isSatisfiesExpression(node) ||
  ast.isAsExpression(node);
const nameOf = (node: ast.Node): string | undefined =>
  (node as { name?: { text?: string } }).name?.text;

/** Resolves identifiers to their declarations in kvorumctl. */
class References {
  readonly #tree: SourceTree;
  readonly #declarations = new Map<ast.Node, ast.Node | undefined>();
  readonly #contents = new Map<ast.Node, readonly ast.Node[]>();

  constructor(tree: SourceTree) {
    this.#tree = tree;
  }

  declarationOf(node: ast.Node): ast.Node | undefined {
    const name = ast.isPropertyAccessExpression(node) ? node.name : node;
    if (!this.#declarations.has(name)) this.#resolve([name]);
    return this.#declarations.get(name);
  }

  /** Returns every node in the declarations that `start` uses, directly or not. */
  reachableFrom(start: ast.Node): ast.Node[] {
    const reached = new Set([start]);
    for (const declaration of reached) {
      for (const node of this.#contentsOf(declaration)) {
        const target = this.#declarations.get(node);
        const isTopLevel =
          target !== undefined &&
          (ast.isVariableDeclaration(target) ? target.parent.parent : target).parent.kind ===
            ast.SyntaxKind.SourceFile;
        if (isTopLevel) reached.add(target);
      }
    }
    return [...reached].flatMap((declaration) => this.#contentsOf(declaration));
  }

  /** Stops at a `load` property, or else a command that reads the command tree would reach every handler. */
  #contentsOf(declaration: ast.Node): readonly ast.Node[] {
    let nodes = this.#contents.get(declaration);
    if (nodes === undefined) {
      nodes = descendants(declaration, (node) => !isLoader(node) && !ast.isTypeNode(node));
      this.#resolve(nodes.filter(ast.isIdentifier));
      this.#contents.set(declaration, nodes);
    }
    return nodes;
  }

  #resolve(names: readonly ast.Node[]): void {
    const { checker } = this.#tree.project;
    const symbols = checker.getSymbolAtLocation(names);
    for (const [index, name] of names.entries()) {
      let symbol = symbols[index];
      if (ast.isShorthandPropertyAssignment(name.parent)) {
        symbol = checker.getShorthandAssignmentValueSymbol(name.parent);
      } else if (ast.isBindingElement(name.parent) && symbol !== undefined) {
        // `const { run } = await import(...)` declares a variable, whose type leads to the function.
        const target = checker.getTypeOfSymbol(symbol)?.getSymbol();
        if (target?.valueDeclaration?.kind === ast.SyntaxKind.FunctionDeclaration) symbol = target;
      }
      this.#declarations.set(name, symbol && this.#declarationOfSymbol(symbol));
    }
  }

  #declarationOfSymbol(symbol: Symbol): ast.Node | undefined {
    const isAlias = (symbol.flags & SymbolFlags.Alias) !== 0;
    const target = isAlias ? this.#tree.project.checker.getAliasedSymbol(symbol) : symbol;
    const handle = target.valueDeclaration;
    return handle?.path.includes("/packages/ctl/src/") ? handle.resolve() : undefined;
  }
}

const isLoader = (node: ast.Node): boolean =>
  ast.isPropertyAssignment(node) && nameOf(node) === "load" && isFunction(node.initializer);

/** Collects the paths of the fields in a value, such as `members.name`. */
class FieldTracer {
  readonly fields = new Set<string>();
  readonly #tree: SourceTree;
  readonly #references: References;
  readonly #calls: readonly ast.CallExpression[];
  readonly #active = new Set<ast.Node>();

  /** `scope` is the code that can run, whose calls supply the arguments of functions that the trace starts in. */
  constructor(tree: SourceTree, references: References, scope: readonly ast.Node[]) {
    this.#tree = tree;
    this.#references = references;
    this.#calls = scope.filter(ast.isCallExpression);
  }

  /** A function stands for its result, and an array for its elements. */
  trace(node: ast.Node | undefined, path: readonly string[], bindings: Bindings = new Map()): void {
    if (node === undefined || this.#active.has(node) || path.length === MAX_DEPTH) return;
    this.#active.add(node);
    if (ast.isObjectLiteralExpression(node)) {
      for (const property of node.properties) this.#traceProperty(property, path, bindings);
    } else {
      const sources = this.#sourcesOf(node, bindings);
      for (const [source, inner] of sources) this.trace(source, path, inner);
      if (sources.length === 0) {
        this.#traceType(this.#tree.project.checker.getTypeAtLocation(node), path);
      }
    }
    this.#active.delete(node);
  }

  #traceProperty(property: ast.Node, path: readonly string[], bindings: Bindings): void {
    if (ast.isSpreadAssignment(property)) return this.trace(property.expression, path, bindings);
    const { name, initializer } = property as ast.PropertyAssignment;
    const text = ast.isComputedPropertyName(name)
      ? this.#textOf(name.expression, bindings)
      : nameOf(property);
    if (text === undefined) return;
    this.fields.add([...path, text].join("."));
    this.trace(initializer ?? name, [...path, text], bindings);
  }

  /** Evaluates a computed name such as `${name}Base64`. */
  #textOf(node: ast.Node, bindings: Bindings): string | undefined {
    if (ast.isStringLiteral(node)) return node.text;
    if (ast.isTemplateExpression(node)) {
      const [span] = node.templateSpans;
      const text = this.#textOf(span!.expression, bindings);
      return text && node.head.text + text + span!.literal.text;
    }
    const bound = ast.isIdentifier(node) && bindings.get(this.#references.declarationOf(node)!);
    return bound ? this.#textOf(...bound) : undefined;
  }

  /** Returns the expressions that can supply a node's value, or none if only its type is known. */
  #sourcesOf(node: ast.Node, bindings: Bindings): (readonly [ast.Node, Bindings])[] {
    const here = (...nodes: (ast.Node | undefined)[]): [ast.Node, Bindings][] =>
      nodes.flatMap((source) => (source === undefined ? [] : [[source, bindings]]));
    if (isFunction(node)) return here(...resultsOf(node));
    if (ast.isCallExpression(node)) return this.#sourcesOfCall(node, bindings);
    if (ast.isConditionalExpression(node)) return here(node.whenTrue, node.whenFalse);
    if (ast.isArrayLiteralExpression(node)) return here(...node.elements);
    if (ast.isBinaryExpression(node)) {
      const operator = node.operatorToken.getText();
      if (operator === "&&") return here(node.right);
      return operator === "??" || operator === "||" ? here(node.left, node.right) : [];
    }
    if (isWrapper(node)) return here(node.expression);
    const declaration = ast.isIdentifier(node) ? this.#references.declarationOf(node) : undefined;
    if (declaration === undefined) return [];
    if (isFunction(declaration)) return here(declaration);
    if (ast.isVariableDeclaration(declaration)) {
      const statement = declaration.parent.parent;
      if (ast.isForOfStatement(statement)) return here(statement.expression);
      const pushes = this.#calls.filter(
        ({ expression: method }) =>
          ast.isPropertyAccessExpression(method) &&
          method.name.text === "push" &&
          this.#references.declarationOf(method.expression) === declaration,
      );
      return here(declaration.initializer, ...pushes.flatMap((call) => [...call.arguments]));
    }
    const bound = bindings.get(declaration);
    if (bound !== undefined) return [bound];
    if (declaration.kind !== ast.SyntaxKind.Parameter) return [];
    const index = (declaration.parent as FunctionNode).parameters.indexOf(declaration);
    return this.#calls
      .filter((call) => this.#functionOf(call.expression) === declaration.parent)
      .flatMap((call) => here(call.arguments[index]));
  }

  #sourcesOfCall(call: ast.CallExpression, bindings: Bindings): (readonly [ast.Node, Bindings])[] {
    const enter = (callee: FunctionNode, args: readonly ast.Node[]): [ast.Node, Bindings][] => {
      const inner = new Map(bindings);
      for (const [index, parameter] of callee.parameters.slice(0, args.length).entries()) {
        inner.set(parameter, [args[index]!, bindings]);
      }
      return [[callee, inner]];
    };
    const { expression, arguments: args } = call;
    const callee = this.#functionOf(expression);
    if (callee !== undefined) return enter(callee, args);
    if (!ast.isPropertyAccessExpression(expression)) return [];
    const method = expression.name.text;
    if (method === "defineProperty") return [[args[0]!, bindings]];
    if (/^(flat|filter|slice|toSorted)$/.test(method)) return [[expression.expression, bindings]];
    const callback = /^(map|flatMap)$/.test(method) ? this.#functionOf(args[0]!) : undefined;
    return callback === undefined ? [] : enter(callback, [expression.expression]);
  }

  #functionOf(node: ast.Node): FunctionNode | undefined {
    if (isFunction(node)) return node;
    if (!ast.isIdentifier(node) && !ast.isPropertyAccessExpression(node)) return undefined;
    const declaration = this.#references.declarationOf(node);
    const value =
      declaration && ast.isVariableDeclaration(declaration) ? declaration.initializer : declaration;
    return value !== undefined && isFunction(value) ? value : undefined;
  }

  #traceType(type: Type | undefined, path: readonly string[]): void {
    const { checker } = this.#tree.project;
    if (type === undefined || path.length === MAX_DEPTH) return;
    if (type.isUnionType() || type.isIntersectionType()) {
      for (const part of type.getTypes()) this.#traceType(part, path);
    } else if (type.isTypeReference() && checker.isArrayType(type)) {
      this.#traceType(checker.getTypeArguments(type)[0], path);
    } else if (type.isObjectType()) {
      // Class instances, such as stored values, are printed as scalars.
      if (type.getSymbol()?.valueDeclaration?.kind === ast.SyntaxKind.ClassDeclaration) return;
      for (const property of checker.getPropertiesOfType(type)) {
        const [declaration] = property.declarations;
        if (declaration === undefined || !this.#tree.owns(declaration.path)) continue;
        this.fields.add([...path, property.name].join("."));
        this.#traceType(checker.getTypeOfSymbol(property), [...path, property.name]);
      }
    }
  }
}

function resultsOf({ body }: FunctionNode): (ast.Node | undefined)[] {
  if (body === undefined || !ast.isBlock(body)) return [body];
  return descendants(body, (node) => !isFunction(node))
    .filter((node) => ast.isReturnStatement(node) || ast.isYieldExpression(node))
    .map(({ expression }) => expression);
}

/** `loaders` has the source text of each command's `load` function. */
export function listJsonOutput(
  tree: SourceTree,
  loaders: ReadonlyMap<string, string>,
  inventory: Inventory,
): void {
  const references = new References(tree);
  const nodesOfFilesWith = (pattern: RegExp): ast.Node[] =>
    [...tree.sources("ctl")]
      .filter(([, text]) => pattern.test(text))
      .flatMap(([path]) => descendants(tree.project.program.getSourceFile(path)!));
  const add = (owner: string, values: readonly ast.Node[], scope: readonly ast.Node[]): void => {
    const tracer = new FieldTracer(tree, references, scope);
    for (const value of values) tracer.trace(value, []);
    if (tracer.fields.size > 0) inventory.add(`json ${owner}`, tracer.fields);
  };

  const importOf = (text: string): string | undefined => LAZY_IMPORT.exec(text)?.slice(1).join();
  const specs = nodesOfFilesWith(/\bload:/).filter(isLoader);
  for (const [command, loader] of loaders) {
    const scope = specs
      .filter((spec) => importOf(spec.getText()) === importOf(loader))
      .flatMap((spec) => descendants(spec).filter(ast.isPropertyAccessExpression))
      .flatMap((access) => references.reachableFrom(references.declarationOf(access)!));
    if (scope.length === 0) throw new Error(`cannot find the handler of ${command}`);
    add(command, scope.flatMap(listingJson), scope);
  }

  // The printers convert the reports of etcdctl's commands. Their output does not depend on the command.
  for (const node of nodesOfFilesWith(/export function \w+\(report: Report\): readonly Document/)) {
    const isConverter =
      ast.isObjectLiteralExpression(node) && /^[A-Z]+$/.test(nameOf(node.parent) ?? "");
    for (const property of isConverter ? node.properties.filter(ast.isPropertyAssignment) : []) {
      const tracer = new FieldTracer(tree, references, []);
      tracer.trace(property.initializer, []);
      const fields = [...tracer.fields].filter((field) => field.startsWith("fields."));
      const names = fields.map((field) => field.slice("fields.".length));
      inventory.add(`json -o, ${nameOf(property)} report`, names);
    }
  }
  add("-w", nodesOfFilesWith(/\bjsonObject\(\{/).filter(isGoStruct), []);
}

/** Returns the value of a node that is the `json` property of a listing. */
function listingJson(node: ast.Node): ast.Node[] {
  const { parent } = node;
  if (nameOf(node) !== "json" || !ast.isObjectLiteralExpression(parent)) return [];
  if (!parent.properties.some((property) => nameOf(property) === "lines")) return [];
  if (ast.isPropertyAssignment(node)) return [node.initializer];
  return [ast.isShorthandPropertyAssignment(node) ? node.name : node];
}

/** True for an object literal that the `-w json` printer encodes as one of the Go client's structs. */
function isGoStruct(node: ast.Node): boolean {
  const { parent } = node;
  if (!ast.isObjectLiteralExpression(node)) return false;
  if (ast.isVariableDeclaration(parent)) return nameOf(parent) === "body";
  return (
    ast.isCallExpression(parent) &&
    /^(jsonObject|withInlinedHeader)$/.test(parent.expression.getText())
  );
}
