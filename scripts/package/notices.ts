/** Collects the licenses of the bundled third-party libraries. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string;
}

const APACHE_REFERENCE =
  "Licensed under the Apache License, Version 2.0, whose text is in the file LICENSE.\n";

const KUBERNETES_NOTICE = `k8s.io/api, k8s.io/apimachinery, k8s.io/apiextensions-apiserver and k8s.io/kube-aggregator (Apache-2.0)

The field numbers and names in schema-table.js are generated from these Go modules.
Copyright The Kubernetes Authors. Licensed under the Apache License, Version 2.0, whose text is in the file LICENSE.
`;

/**
 * Returns the notices text, which lists each license once under the libraries that it covers. `inputs` are
 * paths relative to `root`.
 */
export function thirdPartyNotices(root: string, inputs: ReadonlySet<string>): string {
  const directories = new Set(
    [...inputs].filter((path) => path.includes("node_modules/")).map((path) => packageDir(path)),
  );
  const packagesByLicense = new Map<string, Set<string>>();
  for (const directory of directories) {
    const file = join(root, directory, "package.json");
    const manifest = JSON.parse(readFileSync(file, "utf8")) as Manifest;
    const { name, version, license } = manifest;
    const text = licenseText(join(root, directory), manifest);
    const packages = packagesByLicense.get(text) ?? new Set();
    packagesByLicense.set(text, packages.add(`${name} ${version} (${license})`));
  }
  const sections = [...packagesByLicense].map(
    ([text, packages]) => `${[...packages].sort().join("\n")}\n\n${text}`,
  );
  if ([...inputs].some((path) => path.endsWith("/schema-table.ts")))
    sections.push(KUBERNETES_NOTICE);
  const rule = `\n${"-".repeat(80)}\n\n`;
  return `Kvorum bundles code from the following libraries.\n${rule}${sections.sort().join(rule)}`;
}

/**
 * Returns the directory of the package that contains a file. For a scoped package, it is two levels below node_modules.
 */
function packageDir(path: string): string {
  const end = path.lastIndexOf("node_modules/") + "node_modules/".length;
  const names = path.slice(end).split("/");
  return path.slice(0, end) + names.slice(0, names[0]!.startsWith("@") ? 2 : 1).join("/");
}

/** Returns all of a package's licenses and notices. Throws if it has no license, so that none is omitted unnoticed. */
function licenseText(directory: string, { name = "", license }: Manifest): string {
  const names = readdirSync(directory).sort();
  const find = (pattern: RegExp): string[] =>
    names.filter((file) => pattern.test(file)).map((file) => join(directory, file));
  const own = find(/^(?:licen[cs]e|copying)/i);
  const kept = join(import.meta.dirname, "licenses", `${name.replace("/", "-")}.txt`);
  const licenses = own.length > 0 ? own : [kept].filter(existsSync);
  if (licenses.length === 0 && license !== "Apache-2.0") {
    throw new Error(`${name} has no license text: add it as ${kept}`);
  }
  const files = [...licenses, ...find(/^(?:notice|third.?party)/i)];
  const texts = files.map((file) => `${readFileSync(file, "utf8").trimEnd()}\n`);
  return (licenses.length === 0 ? [APACHE_REFERENCE, ...texts] : texts).join("\n");
}
