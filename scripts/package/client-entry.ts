/**
 * The entry point of the client's bundle. A process can have several copies, such as `kvorum/client` and
 * `@kvorum/client`, so `instanceof` also accepts the error of the same name from another copy.
 */
import * as client from "../../packages/client/src/index.ts";

export * from "../../packages/client/src/index.ts";

for (const [name, type] of Object.entries(client)) {
  if (typeof type !== "function" || !(type.prototype instanceof Error)) continue;
  const brand = Symbol.for(`kvorum.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // An application's subclass inherits this method, but has no brand.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && brand in value;
    },
  });
}
