/** Lists the protobuf schema and the metrics. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";
import type { Inventory } from "./inventory.ts";
import type { SourceTree } from "./source-tree.ts";

export function listProtobuf(tree: SourceTree, inventory: Inventory): void {
  const dir = join(tree.root, "packages/proto/proto");
  const schema = new protobuf.Root();
  for (const file of readdirSync(dir)) {
    protobuf.parse(readFileSync(join(dir, file), "utf8"), schema, { keepCase: true });
  }
  const visit = (object: protobuf.ReflectionObject): void => {
    const name = object.fullName.slice(1);
    if (object instanceof protobuf.Type) {
      const fields = object.fieldsArray.map(
        (field) => `${field.name}=${field.id}:${field.type}${field.repeated ? "[]" : ""}`,
      );
      inventory.add(`message ${name}`, fields);
    } else if (object instanceof protobuf.Enum) {
      inventory.add(
        `enum ${name}`,
        Object.entries(object.values).map((pair) => pair.join("=")),
      );
    } else if (object instanceof protobuf.Service) {
      inventory.add(`service ${name}`, Object.keys(object.methods));
    }
    if (object instanceof protobuf.Namespace) object.nestedArray.forEach(visit);
  };
  visit(schema);
}

/** Labels are assembled at run time. They come from the generated reference, which exists since 0.3.0. */
export function listMetrics(tree: SourceTree, inventory: Inventory): void {
  for (const text of tree.sources("server").values()) {
    for (const [, type, name] of text.matchAll(/\b(counter|gauge|histogram)\(\s*"(\w+)"/g)) {
      inventory.add(`metrics ${type}`, [name!]);
    }
  }
  const page = join(tree.root, "docs/reference/metrics.md");
  const rows = existsSync(page) ? readFileSync(page, "utf8") : "";
  for (const [, name, labels] of rows.matchAll(/^\| `(\w+)`[^|]*\| \w+ \| (`[^|]+)\|/gm)) {
    inventory.add(`labels ${name}`, labels!.match(/\w+/g)!);
  }
}
