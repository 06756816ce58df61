/** Packages the Helm chart, with the release's image as its default. */
import { cpSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../../test/harness/cleanup.ts";
import { runTool } from "../archive/run-tool.ts";
import { mustReplace } from "../archive/tree.ts";

/** Resolves to the path of the package, once Helm has rendered it with that image. */
export async function packChart(root: string, version: string, image: string): Promise<string> {
  const work = makeTempDir("chart");
  const chart = join(work, "kvorum");
  cpSync(join(root, "deploy/helm/kvorum"), chart, { recursive: true });
  const values = join(chart, "values.yaml");
  const text = readFileSync(values, "utf8");
  writeFileSync(values, mustReplace(text, /^ {2}repository: kvorum$/m, `  repository: ${image}`));
  const versions = ["--version", version, "--app-version", version];
  await runTool("helm", ["package", chart, ...versions, "--destination", work]);
  // Helm's name for the file is that of the npm package.
  const file = join(work, `kvorum-chart-${version}.tgz`);
  renameSync(join(work, `kvorum-${version}.tgz`), file);

  const rendered = await runTool("helm", ["template", "kvorum", file]);
  const images = new Set(rendered.match(/(?<=^[ -]*image: "?)[^"\s]+/gm));
  if ([...images].join() !== `${image}:${version}`) {
    throw new Error(`the chart runs "${[...images].join()}" instead of ${image}:${version}`);
  }
  return file;
}
