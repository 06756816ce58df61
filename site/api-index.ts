/** Replaces TypeDoc's index, which lists hundreds of exports by kind, with one that is grouped by task. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { API_GROUPS } from "./api-groups.ts";

/** TypeDoc's directories. Where a type and a value share a name, the name links to the type. */
const KINDS = ["classes", "functions", "interfaces", "enumerations", "type-aliases", "variables"];
const PROTOCOL_SECTIONS = [
  { title: "Services", pattern: /Service$/ },
  { title: "Requests and responses", pattern: /(Request|Response)$/ },
  { title: "Other messages and enums", pattern: /(?<!Service|Request|Response)$/ },
];

const words = (text: string): string[] => text.match(/\w+/g) ?? [];

/** Returns the pages of each export, in alphabetical order of the names. */
function listExports(apiDir: string): Map<string, string[]> {
  const others = readdirSync(apiDir).filter((name) => !name.includes(".") && !KINDS.includes(name));
  const pages = new Map<string, string[]>();
  for (const kind of [...KINDS, ...others].filter((name) => existsSync(join(apiDir, name)))) {
    for (const file of readdirSync(join(apiDir, kind))) {
      const name = basename(file, ".md");
      pages.set(name, [...(pages.get(name) ?? []), `${kind}/${file}`]);
    }
  }
  return new Map([...pages].toSorted(([a], [b]) => a.localeCompare(b, "en")));
}

/** Returns the first sentence of an export's comment, without its links, which are relative to another directory. */
function readSummary(file: string): string | undefined {
  const page = readFileSync(file, "utf8");
  // Breadcrumbs precede the title.
  const [introduction = ""] = page.slice(page.search(/^# /m)).split(/^#{2,} (?!Call Signature)/m);
  const paragraph = introduction.split("\n\n").find((text) => /^[^#>|\s]/.test(text));
  return paragraph
    ?.replaceAll(/\s+/g, " ")
    .replaceAll(/\[(.*?)\]\(.*?\)/g, "$1")
    .split(/(?<=\.) (?=[A-Z`])/)[0]
    ?.trim()
    .replace(/:$/, ".");
}

/**
 * Writes index.md, and protocol.md for the names that `protocolSource`, a generated list of exports, has.
 * Any other export that is in no group appears under "Other exports".
 */
export function writeApiIndex(apiDir: string, protocolSource: string): void {
  const pages = listExports(apiDir);
  const exported = (names: string): string[] => words(names).filter((name) => pages.has(name));
  const link = (name: string): string => {
    const [page, value] = pages.get(name)!;
    return `[${name}](${page})${value === undefined ? "" : ` ([value](${value}))`}`;
  };
  const describe = (name: string): string => {
    const summary = pages.get(name)!.flatMap((page) => readSummary(join(apiDir, page)) ?? [])[0];
    return `- ${link(name)}${summary === undefined ? "" : `: ${summary}`}`;
  };
  const write = (file: string, paragraphs: string[]): void =>
    writeFileSync(join(apiDir, file), `${paragraphs.join("\n\n")}\n`);

  const protocol = exported(protocolSource.match(/\w+(?=,$)/gm)?.join(" ") ?? "");
  const placed = new Set([
    ...protocol,
    ...API_GROUPS.flatMap(({ main, related }) => words(`${main} ${related}`)),
  ]);
  const others = [...pages.keys()].filter((name) => !placed.has(name));

  write("index.md", [
    "# Client API",
    "What `@kvorum/client` exports, by task. The generated services and messages are on [a page of their own](protocol.md).",
    ...API_GROUPS.flatMap(({ title, main, related }) => [
      `## ${title}`,
      exported(main).map(describe).join("\n"),
      `Related: ${exported(related).map(link).join(", ")}`,
    ]),
    ...(others.length > 0 ? ["## Other exports", others.map(describe).join("\n")] : []),
  ]);
  write("protocol.md", [
    "# Protocol services and messages",
    "The [client](index.md) exports these from the protocol's definition. A message is a type, and a value that encodes and decodes it.",
    ...PROTOCOL_SECTIONS.flatMap(({ title, pattern }) => [
      `## ${title}`,
      protocol
        .filter((name) => pattern.test(name))
        .map(link)
        .join(", "),
    ]),
  ]);
}
