/**
 * Makes the TLS mode `required` a property of the cluster. A member needs its mode before it can read any data, so each
 * has it in a file. The members that have the file keep a replicated record, from which the others get theirs.
 */
import { SettingsChangeRequest } from "@kvorum/proto";
import type { Config } from "../config/config.ts";
import { JOINED_DIR } from "../config/joined-settings.ts";
import { TLS_MODE_FILE, type TlsModeRecord } from "../config/tls-mode.ts";
import type { Env } from "../base/env/env.ts";
import { replaceFile } from "../base/env/file-io.ts";
import { createPrivateDirectory } from "../base/env/private-directory.ts";
import { sleep } from "../base/env/sleep.ts";
import { StartError } from "../member/bootstrap/bootstrap.ts";
import type { ClusterMember } from "../store/membership/member.ts";
import type { Dialer } from "../member/peer/dialer.ts";
import { callPeer } from "../member/peer/peer-client.ts";
import { HEADERS, PATHS } from "../member/peer/protocol.ts";
import type { TrustStore } from "../features/pki/trust-recorder.ts";
import { TLS_REQUIRED_RECORD } from "../store/state/cluster-settings.ts";
import { isPlaintext } from "../store/state/requires-tls.ts";

const LISTEN_FLAGS = ["listen-client-urls", "listen-client-http-urls", "listen-peer-urls"] as const;
const PROBE_MARGIN_MS = 2_000;
const RETRY_MS = 1_000;

export class TlsRequirement {
  readonly #config: Config;
  readonly #env: Env;
  readonly #servesPlaintext: boolean;
  /** True if a port admits callers without a certificate, and the member has no mode that permits it. */
  readonly #isOpen: boolean;
  #isClosed = false;

  constructor({ config, env }: { readonly config: Config; readonly env: Env }) {
    this.#config = config;
    this.#env = env;
    const { flags, clientTls, peerTls, tlsMode } = config;
    this.#servesPlaintext = LISTEN_FLAGS.some((flag) =>
      flags[flag].some(({ text }) => isPlaintext(text)),
    );
    // A CA file makes certificates mandatory, even without `--client-cert-auth`.
    const isUnverified = LISTEN_FLAGS.some((flag) => {
      const { trustedCaFile } = flag === "listen-peer-urls" ? peerTls : clientTls;
      return trustedCaFile === "" && flags[flag].some(({ scheme }) => scheme === "https");
    });
    this.#isOpen = tlsMode?.mode === "off" && (this.#servesPlaintext || isUnverified);
  }

  /** Like `inherit`, for a member that has no data yet, and has not opened its ports. */
  async inheritFromPeers(dialer: Dialer, peers: readonly ClusterMember[]): Promise<boolean> {
    if (!this.#isOpen) return false;
    const timeoutMs = PROBE_MARGIN_MS + this.#config.flags["election-timeout"];
    const call = { dialer, method: "GET", path: PATHS.members, timeoutMs } as const;
    const urls = peers.flatMap(({ peerURLs }) => peerURLs.filter((url) => !isPlaintext(url)));
    const replies = await Promise.all(
      urls.map((url) => callPeer(url, call).catch(() => undefined)),
    );
    return this.inherit(replies.some((reply) => HEADERS.tlsRequired in (reply?.headers ?? {})));
  }

  /**
   * Resolves to true if it has saved the mode, so that the member must start over. Rejects with StartError if the member
   * cannot run in that mode.
   */
  async inherit(isRequired: boolean): Promise<boolean> {
    if (!this.#isOpen || !isRequired) return false;
    const { clientTls, peerTls, flags, dataDir } = this.#config;
    const missing = Object.entries({
      "--cert-file": clientTls.certFile,
      "--trusted-ca-file": clientTls.trustedCaFile,
      "--peer-cert-file": peerTls.certFile,
      "--peer-trusted-ca-file": peerTls.trustedCaFile,
    }).flatMap(([flag, path]) => (path === "" ? flag : []));
    if (!this.#servesPlaintext) {
      throw new StartError(
        "the cluster requires TLS with client certificates, but this member would accept connections without one: " +
          `set ${missing.join(", ")}, with --client-cert-auth and --peer-client-cert-auth. ` +
          'To give up the requirement, run "kvorumctl config unset tls-required" once the member is running',
      );
    }
    const remedies = [
      missing.length > 0 && `set ${missing.join(", ")} and the key of each certificate`,
      flags["initial-advertise-peer-urls"].some(({ text }) => isPlaintext(text)) &&
        'use https:// in --initial-advertise-peer-urls, and in the member list ("kvorumctl member update")',
    ].filter((remedy) => remedy !== false);
    if (remedies.length > 0) {
      throw new StartError(
        `the cluster requires TLS, but this member would serve plaintext: ${remedies.join("; ")}. ` +
          `If its data was copied without the directory ${JOINED_DIR}, copy that to ${dataDir} instead`,
      );
    }
    const { fs, log } = this.#env;
    const directory = `${dataDir}/${JOINED_DIR}`;
    const record: TlsModeRecord = { mode: "required" };
    await createPrivateDirectory(fs, directory);
    await replaceFile(fs, directory, TLS_MODE_FILE, Buffer.from(`${JSON.stringify(record)}\n`));
    log.warn("the cluster requires TLS, so this member uses https:// in place of http://");
    return true;
  }

  /**
   * Records the mode once for each start, so that the member that has restarted last decides during a change of mode.
   * Retries until `close` is called, and never rejects.
   */
  async record(store: TrustStore): Promise<void> {
    const mode = this.#config.tlsMode?.mode ?? "off";
    if (mode === "off") return;
    const isRequired = mode === "required";
    const change = SettingsChangeRequest.create(
      isRequired
        ? { set: [{ flag: TLS_REQUIRED_RECORD, value: "true" }] }
        : { unset: [TLS_REQUIRED_RECORD] },
    );
    while (!this.#isClosed && store.settings().has(TLS_REQUIRED_RECORD) !== isRequired) {
      try {
        if (store.isWritable()) return await store.change(change);
      } catch (error) {
        this.#env.log.debug("failed to record the TLS mode", { error });
      }
      await sleep(this.#env.clock, RETRY_MS);
    }
  }

  close(): void {
    this.#isClosed = true;
  }
}
