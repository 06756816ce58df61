/** The `--output` formats. They support every kind of report, because they all render plain data. */
import { quote } from "@kvorum/proto/go";
import { badFeature } from "../../ctl-error.ts";
import type { Report } from "../../report.ts";
import type { Output } from "../output.ts";
import type { Printer } from "../printer.ts";
import { toJsonData } from "./document.ts";
import { toDocuments } from "./documents.ts";
import { formatJson } from "./json-text.ts";

/**
 * Reports its format as "json", so that commands emit one structured document per result, as for `--write-out=json`.
 */
function plainPrinter(
  print: (report: Report, output: Output) => void,
  end?: (output: Output) => void,
): Printer {
  return { format: "json", isStructured: true, print, ...(end && { end }) };
}

function jsonPrinter(): Printer {
  return plainPrinter((report, output) => {
    for (const { fields } of toDocuments(report)) {
      output.block(
        `${formatJson(toJsonData(fields), { isPretty: output.columns !== undefined })}\n`,
      );
    }
  });
}

async function yamlPrinter(): Promise<Printer> {
  const { formatYaml } = await import("./format-yaml.ts");
  let isFirst = true;
  return plainPrinter((report, output) => {
    for (const { fields } of toDocuments(report)) {
      if (!isFirst) output.line("---");
      isFirst = false;
      output.block(formatYaml(toJsonData(fields)));
    }
  });
}

async function templatePrinter(text: string): Promise<Printer> {
  const { parseTemplate } = await import("./template.ts");
  const template = parseTemplate(text);
  return plainPrinter((report, output) => {
    for (const document of toDocuments(report)) template.render(document, output);
  });
}

async function tablePrinter(): Promise<Printer> {
  const { TableCollector } = await import("./table-collector.ts");
  const table = new TableCollector();
  return plainPrinter(
    (report, output) => table.add(report, output),
    (output) => table.end(output),
  );
}

const TEMPLATE = /^(?:template|go-template)=/;

/** Throws CtlError for an unknown format or an invalid template. */
export async function loadPlainPrinter(name: string): Promise<Printer> {
  const template = TEMPLATE.exec(name);
  if (template !== null) return templatePrinter(name.slice(template[0].length));
  switch (name) {
    case "json":
      return jsonPrinter();
    case "yaml":
      return yamlPrinter();
    case "table":
      return tablePrinter();
    case "raw":
      return plainPrinter((await import("./write-values.ts")).writeValues);
    case "template":
      throw badFeature("the template is missing; for example: -o template='{{.key}}'");
    default: {
      const text = `unknown output ${quote(name)}, expected json, yaml, table, raw or template='{{.key}}'`;
      throw badFeature(text);
    }
  }
}
