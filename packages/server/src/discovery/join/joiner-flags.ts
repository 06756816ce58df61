/** Checks the flags of a joining member before the cluster changes. */
import type { Config } from "../../config/config.ts";
import type { JoinSettings } from "../../config/join-settings.ts";
import { readFile } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import { readContents, toCertificates } from "../../tls/certificate-files.ts";

/** Rejects if a certificate is unusable, or if a key file cannot be read. */
export async function checkFiles(config: Config, fs: FileSystem): Promise<void> {
  const { clientTls, peerTls, authToken, caKeyFile, peerCaKeyFile } = config;
  for (const files of [clientTls, peerTls]) {
    const contents = await readContents(fs, files);
    // Without its own certificate, a side is incomplete until the cluster responds.
    if (files.certFile !== "") toCertificates(contents, files);
  }
  const jwtKeys =
    authToken.kind === "jwt" ? [authToken.publicKeyFile, authToken.privateKeyFile] : [];
  for (const path of [caKeyFile, peerCaKeyFile, ...jwtKeys].filter((file) => file !== "")) {
    await readFile(fs, path).catch((cause: unknown) => {
      throw new StartError(`cannot read the key file ${path}`, { cause });
    });
  }
}

/** Throws StartError unless the operator has set every flag that the cluster cannot provide. */
export function checkNeededFlags(needed: readonly string[], join: JoinSettings): void {
  const missing = needed.filter((flag) => {
    const value = join.explicitFlags.get(flag) ?? "";
    return value === "" || (flag === "auth-token" && !value.startsWith("jwt"));
  });
  if (missing.length === 0) return;
  const place = join.hasConfigFile ? "in the configuration file" : "on the command line";
  throw new StartError(
    `the cluster uses ${missing.map((flag) => `--${flag}`).join(", ")}, which it cannot pass on: ` +
      `set this host's values ${place}, then run the command again`,
  );
}
