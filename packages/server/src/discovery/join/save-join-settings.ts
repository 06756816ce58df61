/**
 * Persists the settings that a member receives when it joins. `config/joined-settings.ts` reads them at every start.
 */
import { resolve } from "node:path";
import { type JoinResponse, withScheme } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import type { JoinSettings } from "../../config/join-settings.ts";
import {
  JOINED_FILE,
  JOINED_DIR,
  type JoinedSettings,
  savedFileName,
} from "../../config/joined-settings.ts";
import { replaceFile } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";
import { createPrivateDirectory } from "../../env/private-directory.ts";
import type { JoinToken } from "../../lib/join-token.ts";
import { formatId } from "../../membership/member.ts";
import type { JoinerKey } from "./joiner-key.ts";
import type { JoinerUrls } from "./joiner-urls.ts";

export interface JoinResult {
  readonly config: Pick<Config, "dataDir" | "name">;
  readonly join: JoinSettings;
  readonly token: JoinToken;
  readonly urls: JoinerUrls;
  readonly key: JoinerKey | undefined;
  readonly response: JoinResponse;
}

export async function saveJoinSettings(joined: JoinResult, fs: FileSystem): Promise<void> {
  const { config, token, response } = joined;
  const directory = `${config.dataDir}/${JOINED_DIR}`;
  await createPrivateDirectory(fs, directory);
  const files = collectFiles(joined);
  for (const [flag, content] of files) {
    await replaceFile(fs, directory, savedFileName(flag), Buffer.from(content, "latin1"));
  }
  const settings: JoinedSettings = {
    invitation: token.invitation,
    memberId: formatId(response.memberId),
    clusterId: formatId(response.header?.clusterId ?? 0n),
    flags: { ...sharedFlags(response), ...explicitFileFlags(joined), ...urlFlags(joined) },
    files: [...files.keys()],
  };
  const text = `${JSON.stringify(settings, undefined, 2)}\n`;
  await replaceFile(fs, directory, JOINED_FILE, Buffer.from(text));
}

/** Returns the files that the cluster sent, plus this member's private key for each of its certificates. */
function collectFiles({ key, response }: JoinResult): Map<string, string> {
  const files = new Map(response.files.map(({ flag, content }) => [flag, content]));
  if (key === undefined) return files;
  for (const flag of [...files.keys()].filter((name) => name.endsWith("cert-file"))) {
    files.set(flag.replace("cert-file", "key-file"), key.privateKey);
  }
  return files;
}

function sharedFlags({ settings }: JoinResponse): Record<string, string> {
  return Object.fromEntries(settings.map(({ flag, value }) => [flag, value]));
}

/** Returns the TLS files given on the command line, which are needed when the cluster cannot sign certificates. */
function explicitFileFlags({ join }: JoinResult): Record<string, string> {
  const files = [...join.explicitFlags].filter(([flag]) => /(?:cert|key|ca|crl)-file$/.test(flag));
  return Object.fromEntries(files.map(([flag, path]) => [flag, resolve(path)]));
}

function urlFlags({ config, token, urls, response }: JoinResult): Record<string, string> {
  const { memberId, members } = response;
  const peerUrls = members.find(({ ID }) => ID === memberId)?.peerURLs ?? [];
  const named = members
    .map((member) => ({ ...member, name: member.ID === memberId ? config.name : member.name }))
    .filter(({ name }) => name !== "");
  const [clients = "", peers = ""] = [token.endpoints[0], peerUrls[0]];
  return {
    name: config.name,
    "listen-client-urls": joinWithClusterScheme(urls.clients.listen, clients),
    "advertise-client-urls": joinWithClusterScheme(urls.clients.advertise, clients),
    "listen-peer-urls": joinWithClusterScheme(urls.peers.listen, peers),
    "initial-advertise-peer-urls": peerUrls.join(","),
    "initial-cluster": named
      .flatMap(({ name, peerURLs }) => peerURLs.map((url) => `${name}=${url}`))
      .join(","),
    "initial-cluster-state": "existing",
  };
}

/** URLs without a scheme get the scheme that the cluster uses. */
function joinWithClusterScheme(urls: readonly string[], clusterUrl: string): string {
  const scheme = clusterUrl.startsWith("https:") ? "https" : "http";
  return urls.map((url) => withScheme(url, scheme)).join(",");
}
