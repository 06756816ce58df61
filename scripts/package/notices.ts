/** Collects the licenses of the bundled third-party libraries. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string;
}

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
    const { name, version, license } = JSON.parse(readFileSync(file, "utf8")) as Manifest;
    const text = licenseText(join(root, directory));
    const packages = packagesByLicense.get(text) ?? new Set();
    packagesByLicense.set(text, packages.add(`${name} ${version} (${license})`));
  }
  const sections = [...packagesByLicense].map(
    ([text, packages]) => `${[...packages].sort().join("\n")}\n\n${text}`,
  );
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

function licenseText(directory: string): string {
  const file = readdirSync(directory).find((name) => /^(licen[cs]e|copying)/i.test(name));
  if (file !== undefined) return readFileSync(join(directory, file), "utf8").trimEnd() + "\n";
  const parentLicense = join(dirname(directory), "LICENSE");
  return existsSync(parentLicense)
    ? readFileSync(parentLicense, "utf8")
    : "The package does not include a license text.\n";
}
