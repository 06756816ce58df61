/** The context that `cluster tls allow` creates for root, with its files where `kvorum init` puts them. */
import { dirname, join } from "node:path";
import { CONTEXT_NAME, contextsPath } from "@kvorum/proto";
import type { CommandContext } from "../../../command.ts";
import { includesCa, parseBundle } from "../../../contexts/ca-bundle.ts";
import { PRIVATE_MODE, readIfPresent } from "../../../contexts/context-credentials.ts";
import { readContexts, writeContexts } from "../../../contexts/context-file.ts";
import { badArguments } from "../../../ctl-error.ts";
import type { FlagValue } from "../../../grammar/command-spec.ts";
import { writeFiles } from "../../../io/write-files.ts";
import { refusal } from "./mode-change.ts";

export const ADMIN_USER = "root";

const FILE_FLAGS = ["cacert", "key", "cert"] as const;
type AdminFiles = Readonly<Record<(typeof FILE_FLAGS)[number], string>>;

export class AdminContext {
  readonly name: string;
  readonly directory: string;
  readonly #file: string;
  readonly #paths: AdminFiles;

  constructor({ flags, io }: CommandContext) {
    this.name = flags.string("admin-context");
    if (!CONTEXT_NAME.test(this.name))
      throw badArguments("--admin-context is not a valid context name");
    const file = contextsPath(io.env);
    if (file === undefined) throw refusal("the admin's files need a home directory: set HOME");
    this.#file = file;
    this.directory = join(dirname(file), this.name);
    this.#paths = {
      cacert: join(this.directory, "ca.pem"),
      cert: join(this.directory, `${ADMIN_USER}.pem`),
      key: join(this.directory, `${ADMIN_USER}-key.pem`),
    };
  }

  /** Reports whether an earlier run has created the context. Rejects if its name or its files serve another purpose. */
  async exists(trustedCas: string): Promise<boolean> {
    const isListed = readContexts(this.#file)?.all.has(this.name) === true;
    const texts = await Promise.all(FILE_FLAGS.map((flag) => readIfPresent(this.#paths[flag])));
    const isOwn = parseBundle(texts[0]!).some((ca) => includesCa(parseBundle(trustedCas), ca));
    if (isOwn || (!isListed && texts.join("") === "")) return isListed;
    const taken = isListed ? `context ${this.name}` : this.directory;
    throw refusal(`${taken} is already in use: choose another name with --admin-context`);
  }

  /** The context does not become current, because the members serve TLS only after their restart. */
  async create(contents: AdminFiles, endpoints: string[]): Promise<void> {
    await writeFiles(
      FILE_FLAGS.map((flag) => ({
        path: this.#paths[flag],
        content: contents[flag],
        mode: PRIVATE_MODE,
      })),
    );
    const { name } = this;
    const contexts = readContexts(this.#file);
    const flags = new Map<string, FlagValue>(Object.entries({ endpoints, ...this.#paths }));
    const all = new Map(contexts?.all).set(name, { name, flags, isReadOnly: false });
    await writeContexts(this.#file, { current: contexts?.current, all });
  }
}
