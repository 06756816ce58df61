/** Describes the third-party software in an archive, for its notices and its SBOM. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { listFiles } from "./files.ts";
import { type Library, listLinkedLibraries } from "./linked-libraries.ts";
import { LICENSE_FILE } from "./native-modules.ts";
import type { Runtime } from "./runtime.ts";

export interface Component {
  readonly name: string;
  readonly version?: string | undefined;
  /** An SPDX expression. */
  readonly license?: string | undefined;
  readonly purl: string;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

const readManifest = (directory: string): Manifest =>
  JSON.parse(readFileSync(join(directory, "package.json"), "utf8")) as Manifest;

function generic(name: string, version: string | undefined, license: string): Component {
  return { name, version, license, purl: `pkg:generic/${name}${version ? `@${version}` : ""}` };
}

function describePackage(directory: string): Component {
  const { name, version, license } = readManifest(directory);
  return { name, version, license, purl: `pkg:npm/${name.replace("@", "%40")}@${version}` };
}

function librariesOf(directory: string): Library[] {
  const { name, version } = readManifest(directory);
  const hasBinary = listFiles(directory).some((file) => file.endsWith(".node"));
  return hasBinary ? listLinkedLibraries(name, version) : [];
}

/** `inputs` are the source files of the bundles, relative to `root`. `modules` are the installed directories. */
export function listComponents(
  root: string,
  runtime: Runtime,
  inputs: readonly string[],
  modules: readonly string[],
): Component[] {
  const bundled = inputs.flatMap(
    (path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? [],
  );
  const directories = new Set([...bundled.map((path) => join(root, path)), ...modules]);
  const all = [
    generic("node", runtime.version, "MIT"),
    ...[...directories].map(describePackage),
    ...modules
      .flatMap(librariesOf)
      .map(({ name, version, license }) => generic(name, version, license)),
  ];
  const unique = new Map(all.map((component) => [component.purl, component]));
  return [...unique.keys()].sort().map((purl) => unique.get(purl)!);
}

/** Returns the sections that follow the notices of the bundles. */
export function formatNotices(runtime: Runtime, modules: readonly string[]): string {
  const sections = modules.toSorted().map((directory) => {
    const { name, version, license } = readManifest(directory);
    const texts = listFiles(directory)
      .filter((file) => LICENSE_FILE.test(file))
      .map((file) => `${file}:\n\n${readFileSync(join(directory, file), "utf8").trimEnd()}\n`);
    if (texts.length === 0) texts.push("See the package that loads this binary.\n");
    for (const library of librariesOf(directory)) {
      const title = [library.name, library.version].join(" ").trim();
      texts.push(`Its binary contains ${title} (${library.license}):\n\n${library.notice}\n`);
    }
    return [`${name} ${version} (${license})\n`, ...texts].join("\n");
  });
  sections.push(`Node.js ${runtime.version}\n\n${readFileSync(runtime.license, "utf8")}`);
  return sections.map((section) => `\n${"-".repeat(80)}\n\n${section}`).join("");
}

/** Returns a CycloneDX document. It has no serial number, so that a rebuild gives the same bytes. */
export function formatSbom(
  subject: { readonly version: string; readonly arch: string; readonly date: Date },
  components: readonly Component[],
): string {
  const entry = (type: string, { license, ...component }: Component): object => ({
    type,
    "bom-ref": component.purl,
    ...component,
    ...(license !== undefined && { licenses: [{ expression: license }] }),
  });
  const kvorum = generic("kvorum", subject.version, "Apache-2.0");
  const purl = `${kvorum.purl}?arch=${subject.arch}&os=linux`;
  const document = {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: {
      timestamp: subject.date.toISOString(),
      component: entry("application", { ...kvorum, purl }),
    },
    components: components.map((each) =>
      entry(each.name === "node" ? "platform" : "library", each),
    ),
    dependencies: [{ ref: purl, dependsOn: components.map((each) => each.purl) }],
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
