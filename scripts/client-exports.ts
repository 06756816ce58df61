/** Generates the client's exports of the protocol: every service, and the messages and enums that its methods use. */
import protobuf from "protobufjs";

type Definition = protobuf.Type | protobuf.Enum | protobuf.Service;

/** Applications import these names beside the globals `Event` and `Lock`, and the client's own `Election`. */
function publicName(definition: Definition, generatedName: string): string {
  const { name, parent } = definition;
  if (definition instanceof protobuf.Service) return `${name === "KV" ? "Kv" : name}Service`;
  if (definition instanceof protobuf.Type) return name === "Event" ? "WatchEvent" : generatedName;
  const needsParent = parent instanceof protobuf.Type && /^[A-Z][a-z]+$/.test(name);
  return needsParent ? parent.name.replace(/(Request|Response)$/, "") + name : name;
}

function findUsed(definition: Definition): Definition[] {
  if (definition instanceof protobuf.Enum) return [];
  return definition instanceof protobuf.Type
    ? definition.fieldsArray.flatMap((field) => field.resolvedType ?? [])
    : definition.methodsArray.flatMap((rpc) => [
        rpc.resolvedRequestType!,
        rpc.resolvedResponseType!,
      ]);
}

export function emitClientExports(
  services: readonly protobuf.Service[],
  nameOf: (definition: Definition) => string,
): string {
  const definitions = new Set<Definition>(services);
  for (const definition of definitions) {
    for (const used of findUsed(definition)) definitions.add(used);
  }
  const lines = [...definitions]
    // The client exports the request builders' `KeyRange`, which has the same fields.
    .filter(({ name }) => name !== "KeyRange")
    .map((definition) => {
      const name = nameOf(definition);
      const alias = publicName(definition, name);
      return alias === name ? `  ${name},\n` : `  ${name} as ${alias},\n`;
    });
  return `export {\n${lines.sort().join("")}} from "@kvorum/proto";\n`;
}
