/** Reads the arguments of `pnpm release`. */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ARCHITECTURES, readRuntime, type Runtime } from "../archive/runtime.ts";

export interface Options {
  readonly isDryRun: boolean;
  readonly runtimes: readonly Runtime[];
  /** The chart's default image, without a tag. */
  readonly image: string | undefined;
  /** The URL of the source repository, for the manifests and READMEs of the npm packages. */
  readonly repository: string | undefined;
  /** A dry run omits these artifacts. Each entry names the remedy. */
  readonly skipped: readonly string[];
}

const REPOSITORY = /^[a-z0-9][a-z0-9.-]*(:\d+)?(\/[a-z0-9][a-z0-9._-]*)+$/;

/** Throws one line with the cause and the remedy. Only a dry run may lack an input. */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      "dry-run": { type: "boolean", default: false },
      runtimes: { type: "string" },
      repository: { type: "string" },
      image: { type: "string" },
    },
  });
  const { "dry-run": isDryRun, runtimes: directory, image } = values;
  if (image !== undefined && !REPOSITORY.test(image)) {
    throw new Error(`--image is "${image}"; use REGISTRY/NAME, in lower case and without a tag`);
  }
  const repository = values.repository?.replace(/(\.git)?\/?$/, "");
  if (repository !== undefined && !/^https:\/\/[\w.:-]+(\/[\w.-]+){2}$/.test(repository)) {
    throw new Error("--repository is not a repository's page; use https://HOST/OWNER/NAME");
  }
  const skipped = [];
  if (directory === undefined) {
    skipped.push(
      "the archives, .deb and .rpm files and SBOMs need --runtimes DIRECTORY, which scripts/release/fetch-node.sh fills",
    );
  }
  if (image === undefined) skipped.push("the chart needs --image REPOSITORY");
  if (!isDryRun && skipped.length > 0) throw new Error(skipped.join("; "));
  const runtimes =
    directory === undefined
      ? []
      : ARCHITECTURES.map((arch) => readRuntime(join(directory, arch), arch));
  const versions = new Set(runtimes.map(({ version }) => version));
  if (versions.size > 1) {
    throw new Error(`${directory} has Node.js ${[...versions].join(" and ")}; use one release`);
  }
  return { isDryRun, runtimes, image, repository, skipped };
}
