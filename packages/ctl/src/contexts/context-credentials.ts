/** Replaces the CA file, certificate and key of a context, so that the context works after a crash at any point. */
import type { X509Certificate } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { pemToUtf8 } from "@kvorum/proto/text";
import { tryStat } from "../io/file-identity.ts";
import { withOsError } from "../io/os-error.ts";
import { writeFiles } from "../io/write-files.ts";
import { updateBundle } from "./ca-bundle.ts";
import { type Context, readContexts, writeContexts } from "./context-file.ts";

/** The suffix of the copies that a context uses while its own certificate and key are being replaced. */
const STAGED = ".kvorumctl-new";
export const PUBLIC_MODE = 0o644;
export const PRIVATE_MODE = 0o600;

export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

const unstaged = (path: string): string =>
  path.endsWith(STAGED) ? path.slice(0, -STAGED.length) : path;

/** Returns an empty string if the file does not exist. */
export async function readIfPresent(path: string): Promise<string> {
  if ((await tryStat(path)) === undefined) return "";
  return pemToUtf8(await withOsError("open", path, () => readFile(path))).toString();
}

export class ContextCredentials {
  readonly name: string;
  /** The context's files. A path is empty if the context has no such setting. */
  readonly paths: KeyPair & { readonly cacert: string };
  readonly #contextsFile: string;
  readonly #staged: KeyPair;
  #isStaged: boolean;

  constructor(contextsFile: string, { name, flags }: Context) {
    const path = (flag: string): string => String(flags.get(flag) ?? "");
    this.name = name;
    this.#contextsFile = contextsFile;
    this.paths = {
      cacert: path("cacert"),
      cert: unstaged(path("cert")),
      key: unstaged(path("key")),
    };
    this.#staged = { cert: this.paths.cert + STAGED, key: this.paths.key + STAGED };
    this.#isStaged = path("cert") === this.#staged.cert;
  }

  /** Returns the certificate that the context uses, in PEM; empty if there is none. */
  readCertificate(): Promise<string> {
    return readIfPresent(this.#isStaged ? this.#staged.cert : this.paths.cert);
  }

  /** Returns true if the CA file changed. For `previous`, see `BundleUpdate`. */
  async updateCas(trustedCas: string, previous?: X509Certificate): Promise<boolean> {
    const { cacert: path } = this.paths;
    if (path === "") return false;
    const existing = await readIfPresent(path);
    const content = updateBundle(existing, { context: this.name, trustedCas, previous });
    if (content === existing) return false;
    await writeFiles([{ path, content, mode: PUBLIC_MODE, inheritFrom: path }]);
    return true;
  }

  /** Two files cannot be replaced atomically, so the context uses complete copies of the new pair in the meantime. */
  async replaceKeyPair(pair: KeyPair): Promise<void> {
    await this.resume();
    await this.#write(this.#staged, pair);
    await this.#repoint(this.paths, this.#staged);
    this.#isStaged = true;
    await this.resume();
  }

  /** Completes a replacement that was interrupted, and removes its copies. */
  async resume(): Promise<void> {
    if (this.paths.cert === "") return;
    if (this.#isStaged) {
      const read = (path: string): Promise<string> =>
        withOsError("open", path, () => readFile(path, "utf8"));
      const { cert, key } = this.#staged;
      await this.#write(this.paths, {
        cert: cert === key ? "" : await read(cert),
        key: await read(key),
      });
      await this.#repoint(this.#staged, this.paths);
      this.#isStaged = false;
    }
    for (const path of [this.#staged.cert, this.#staged.key]) {
      await withOsError("remove", path, () => rm(path, { force: true }));
    }
  }

  #write(paths: KeyPair, { cert, key }: KeyPair): Promise<void> {
    const keyFile = { path: paths.key, mode: PRIVATE_MODE, inheritFrom: this.paths.key };
    if (paths.cert === paths.key) return writeFiles([{ ...keyFile, content: cert + key }]);
    return writeFiles([
      { ...keyFile, content: key },
      { path: paths.cert, content: cert, mode: PUBLIC_MODE, inheritFrom: this.paths.cert },
    ]);
  }

  /** Changes every context that uses the files, such as a read-only one for the same cluster. */
  async #repoint(from: KeyPair, to: KeyPair): Promise<void> {
    const contexts = readContexts(this.#contextsFile);
    if (contexts === undefined) return;
    const all = new Map(contexts.all);
    for (const context of contexts.all.values()) {
      if (context.flags.get("cert") !== from.cert) continue;
      const flags = new Map(context.flags).set("cert", to.cert).set("key", to.key);
      all.set(context.name, { ...context, flags });
    }
    await writeContexts(this.#contextsFile, { ...contexts, all });
  }
}
