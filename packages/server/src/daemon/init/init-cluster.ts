/**
 * Sets up the first member of a secure cluster. The journal is written first and removed last. In between, the member
 * refuses to start, so a failed or interrupted run can be undone without losing any client's data.
 */
import { hostname, networkInterfaces } from "node:os";
import { dirname, join, resolve } from "node:path";
import { EARLY_COMPACTION_REVISIONS, type Setting } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { readDecryptor } from "../../base/age/age-identities.ts";
import { getStorageEngine } from "../../config/data-dir.ts";
import {
  INIT_INVITATION,
  JOINED_DIR,
  JOINED_FILE,
  type JoinedSettings,
  savedFileName,
} from "../../config/joined-settings.ts";
import { TLS_MODE_FILE } from "../../config/tls-mode.ts";
import { checkAuditPath } from "../../features/audit/audit-file.ts";
import { withAbsolutePaths } from "../../base/env/absolute-paths.ts";
import type { Env } from "../../base/env/env.ts";
import { toError } from "../../base/lib/error-code.ts";
import { NEWER_FLAGS } from "../../config/flags/flag-scopes.ts";
import { joinUrls } from "../../base/lib/member-url.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { computeClusterId, computeMemberId, formatId } from "../../store/membership/member.ts";
import {
  findOldMembers,
  type OldMemberSearch,
} from "../../features/old-members/find-old-members.ts";
import { peerTimeoutMs } from "../../member/peer/protocol.ts";
import type { Survivor } from "../../features/rescue/offline/survivor.ts";
import { createClusterPki, restoreClusterPki } from "../../features/pki/bootstrap.ts";
import { STATE_FILE } from "../../features/pki/managed-files.ts";
import { restoreCa, type RestoredCa } from "../../features/pki/restored-ca.ts";
import type { PkiState } from "../../features/pki/state.ts";
import { UNKNOWN_SOURCE } from "../../store/state/source-cluster.ts";
import { checkEngine, createEngines, tryLock } from "../../store/storage/engines.ts";
import { ADMIN_USER, AdminContext, type AdminCredentials } from "./admin-context.ts";
import { enableAuth, loadMemberConfig } from "./enable-auth.ts";
import {
  checkNewlyRestored,
  checkNoMember,
  checkSameRequest,
  hasRun,
  readInitialized,
  readMember,
} from "./existing-data.ts";
import { checkConfiguredCrls, classifyCa, readCaBackup, readCaFiles } from "./init-ca.ts";
import {
  checkCompatible,
  formatConfigFile,
  type InitConfig,
  readInitConfig,
} from "./init-config-file.ts";
import { checkFreeSpace, listDirectory, NewDirectories, writeText } from "./init-files.ts";
import {
  type InitJournal,
  readJournal,
  removeJournal,
  writeJournal,
} from "../startup/init-journal.ts";
import { type InitOptions, type RestoreRequest, toRepeatedFlags } from "./init-options.ts";
import { certificateHosts, checkCanListen, chooseMemberUrls } from "./member-urls.ts";
import { RESTORE_WORK_DIR, restoreData, type RestoredData } from "./restore-data.ts";

const LOCK = "init.lock";
const TOKEN_BYTES = 16;
/** A shorter-lived certificate could expire before init has used it. */
const CERT_TTL_SECONDS_MIN = 5;
/** These characters would break `--initial-cluster`, which has the syntax of a URL query. */
const INVALID_NAME = /^$|[\s,=&;%+\p{Cc}]/u;

export interface InitResult {
  /** `repaired` means that only the configuration file was missing. */
  readonly outcome: "created" | "restored" | "repaired" | "unchanged";
  readonly dataDir: string;
  readonly settings: JoinedSettings;
  /** Present with `--restore`. */
  readonly restored?: RestoredData["point"] & {
    readonly keptCa: boolean;
    readonly oldMembers: OldMemberSearch;
    readonly warnings: readonly string[];
  };
}

interface NewMember {
  readonly name: string;
  readonly urls: Awaited<ReturnType<typeof chooseMemberUrls>>;
  readonly peerUrls: readonly string[];
  readonly token: string;
}

interface Plan {
  readonly pkiState: PkiState | undefined;
  readonly settings: JoinedSettings;
  /** PEM files by flag. */
  readonly files: ReadonlyMap<string, string>;
  readonly admin: AdminCredentials;
  readonly journal: InitJournal;
}

type Warn = (message: string) => void;

/** `warn` is told in advance what a restore loses. Rejects with an error whose message is for the operator. */
export async function initCluster(
  options: InitOptions,
  env: Env,
  warn: Warn = () => {},
): Promise<InitResult> {
  return new Initializer(options, await readInitConfig(env.fs, options), env, warn).run();
}

class Initializer {
  readonly #options: InitOptions;
  readonly #config: InitConfig;
  readonly #env: Env;
  readonly #warn: Warn;
  readonly #dataDir: string;
  readonly #walDir: string;
  readonly #directories: NewDirectories;

  constructor(options: InitOptions, config: InitConfig, env: Env, warn: Warn) {
    this.#options = options;
    this.#config = config;
    this.#env = env;
    this.#warn = warn;
    this.#dataDir = config.dataDir;
    this.#walDir = resolve(
      config.flags.get("wal-dir", "string") || join(config.dataDir, "member", "wal"),
    );
    this.#directories = new NewDirectories(env.fs);
  }

  async run(): Promise<InitResult> {
    await checkEngine(this.#env, this.#dataDir, getStorageEngine(this.#config.flags));
    try {
      return (await this.#checkFinished()) ?? (await this.#runLocked());
    } catch (error) {
      await this.#directories.remove();
      throw error;
    }
  }

  /** Returns undefined unless an earlier run has finished. */
  async #checkFinished(): Promise<InitResult | undefined> {
    const { fs } = this.#env;
    const dataDir = this.#dataDir;
    if ((await readJournal(fs, dataDir)) !== undefined) return undefined;
    if (this.#options.restore !== undefined) await checkNoMember(fs, dataDir);
    const settings = await readInitialized(fs, dataDir);
    if (settings === undefined) return undefined;
    await checkSameRequest(fs, this.#options, this.#config, settings);
    await this.#writeConfigFile();
    return { outcome: this.#config.exists ? "unchanged" : "repaired", dataDir, settings };
  }

  async #runLocked(): Promise<InitResult> {
    const dataDir = this.#dataDir;
    checkCompatible(this.#config, this.#options);
    // The parents may also hold the configuration file, which a service user must be able to read.
    await this.#directories.create(dirname(dataDir), 0o755);
    await this.#directories.create(dataDir);
    this.#env.fs.setMemberDirectories?.(dataDir, this.#walDir);
    const unlock = await tryLock(join(dataDir, LOCK), this.#env.fs);
    if (unlock === undefined) {
      throw new ValueError(`another kvorum init is running in ${dataDir}: wait for it`);
    }
    try {
      return (await this.#checkFinished()) ?? (await this.#initialize());
    } finally {
      await unlock();
    }
  }

  async #initialize(): Promise<InitResult> {
    const { fs } = this.#env;
    const dataDir = this.#dataDir;
    const interrupted = await readJournal(fs, dataDir);
    const { restore } = this.#options;
    if (interrupted?.needsRestore === true && restore === undefined) {
      throw new ValueError(
        `a restore into ${dataDir} was interrupted: run init with --restore again, or remove the directory to create an empty cluster`,
      );
    }
    if (interrupted !== undefined) await this.#undo(interrupted);
    if (restore !== undefined) await checkNoMember(fs, dataDir);
    if ((await this.#listSavedFiles()).length > 0) {
      throw new ValueError(
        `${dataDir}/${JOINED_DIR} holds another member's files: choose another data directory`,
      );
    }
    const restored = await readMember(this.#env, { dataDir, walDir: this.#walDir });
    if (restored !== undefined && interrupted?.isRestored !== true) checkNewlyRestored(restored);
    for (const path of [dataDir, this.#walDir]) await checkFreeSpace(fs, path);
    const member = await this.#chooseMember(restored);
    if (restore !== undefined) return this.#restore(restore, member);
    const plan = await this.#plan(member, restored);
    await this.#undoOnFailure(plan.journal, () => this.#apply(plan));
    await removeJournal(fs, dataDir);
    return {
      outcome: restored === undefined ? "created" : "restored",
      dataDir,
      settings: plan.settings,
    };
  }

  /** Omits the TLS mode that a restore has saved beside its member. */
  async #listSavedFiles(): Promise<string[]> {
    const { fs } = this.#env;
    const names = await listDirectory(fs, join(this.#dataDir, JOINED_DIR));
    const hasMember = (await listDirectory(fs, this.#dataDir)).includes("member");
    return names.filter((name) => name !== TLS_MODE_FILE || !hasMember);
  }

  /** The plan depends on the trust records in the data, so the data comes first, under a journal of its own. */
  async #restore(request: RestoreRequest, member: NewMember): Promise<InitResult> {
    const env = this.#env;
    const { flags, dataDir } = this.#config;
    const location = { dataDir, walDir: this.#walDir };
    const deps = { env, engines: createEngines(env, getStorageEngine(flags)), tryLock };
    const decryptor = await readDecryptor(request.identity);
    const saved = await readCaBackup(this.#options, decryptor, env);
    const tls = { kind: "issued", ca: classifyCa(saved?.backup) } as const;
    const walDir = flags.get("wal-dir", "string");
    // Advice about a given CA waits until that CA has been checked against the data.
    const deferred: string[] = [];
    const advice = {
      initFlags: toRepeatedFlags(this.#options, request),
      destination: { name: member.name, dataDir, walDir, initialAdvertisePeerUrls: [] },
      warn: saved === undefined ? this.#warn : (text: string) => void deferred.push(text),
    };
    const journal = this.#createJournal();
    const { plan, restored, source } = await this.#undoOnFailure(journal, async () => {
      await writeJournal(env.fs, dataDir, journal);
      const data = await restoreData(
        { deps, request, decryptor, tls, advice },
        { ...member, ...location },
      );
      const ca = saved && restoreCa(saved.backup, data.records, { ...request, path: saved.path });
      if (ca !== undefined) await checkConfiguredCrls(env.fs, flags, ca.crls);
      const warnings = [...data.warnings, ...(ca?.warnings ?? [])];
      const stored = await readMember(env, location);
      return {
        plan: await this.#plan(member, stored, ca),
        source: stored?.source ?? UNKNOWN_SOURCE,
        restored: { ...data.point, keptCa: ca !== undefined, warnings },
      };
    });
    for (const text of deferred) this.#warn(text);
    await this.#undoOnFailure(plan.journal, () => this.#apply(plan));
    const oldMembers = await findOldMembers(source, {
      clock: env.clock,
      tls: { cert: plan.files.get("peer-cert-file"), key: plan.files.get("peer-key-file") },
      timeoutMs: peerTimeoutMs(flags.get("election-timeout", "uint")),
    });
    await removeJournal(env.fs, dataDir);
    const { settings } = plan;
    return { outcome: "restored", dataDir, settings, restored: { ...restored, oldMembers } };
  }

  async #undoOnFailure<T>(journal: InitJournal, write: () => Promise<T>): Promise<T> {
    try {
      return await write();
    } catch (error) {
      if (await this.#undo(journal).catch(() => false)) {
        if (!this.#config.exists) await this.#env.fs.remove(this.#options.configFile);
        throw error;
      }
      const remedy = "the member cannot start until kvorum init is run again";
      throw new Error(`${toError(error).message}; ${remedy}`, { cause: error });
    }
  }

  /** Validates the request, without writing anything. */
  async #chooseMember(restored: Survivor | undefined): Promise<NewMember> {
    const options = this.#options;
    const { flags } = this.#config;
    const restoredName = restored?.self.name === "default" ? undefined : restored?.self.name;
    const name = flags.getRaw("name") ?? restoredName ?? hostname();
    if (INVALID_NAME.test(name)) {
      throw new ValueError(
        `invalid member name ${quote(name)}: choose a --name without spaces or any of , = & ; % +`,
      );
    }
    const memberCertTtlMs = flags.get("member-cert-ttl", "duration");
    if (memberCertTtlMs !== 0 && memberCertTtlMs < CERT_TTL_SECONDS_MIN * 1000) {
      throw new ValueError(`--member-cert-ttl must be 0 or at least ${CERT_TTL_SECONDS_MIN}s`);
    }
    const auditLog = flags.get("audit-log", "string");
    if (auditLog !== "") checkAuditPath(auditLog);
    await new AdminContext(this.#env.fs, options).checkUnused();
    const restoredUrls = restored?.self.peerURLs ?? [];
    const urls = await chooseMemberUrls({
      ...options,
      flags,
      interfaces: networkInterfaces(),
      restoredUrls,
    });
    await checkCanListen(urls);
    const peerUrls = urls["initial-advertise-peer-urls"].map(({ text }) => text);
    const token = Buffer.from(this.#env.random.bytes(TOKEN_BYTES)).toString("hex");
    return { name, urls, peerUrls, token };
  }

  /** Creates the keys and the settings, without writing anything. */
  async #plan(
    { name, urls, peerUrls, token }: NewMember,
    restored: Survivor | undefined,
    ca?: RestoredCa,
  ): Promise<Plan> {
    const [options, env] = [this.#options, this.#env];
    const { flags } = this.#config;
    const memberCertTtlMs = flags.get("member-cert-ttl", "duration");
    const memberId = restored?.self.id ?? computeMemberId(peerUrls, token);
    // Peers may see this member under one of these names, as behind NAT.
    const hosts = await certificateHosts(urls, options.sans);
    const subject = { name, memberId, hosts, memberCertTtlMs, adminUser: ADMIN_USER };
    const { files, admin } =
      ca === undefined
        ? await createClusterPki({ ...subject, ca: await readCaFiles(env.fs, options) }, env)
        : await restoreClusterPki(subject, ca, env);
    const settings: JoinedSettings = {
      invitation: INIT_INVITATION,
      memberId: formatId(memberId),
      clusterId: formatId(restored?.clusterId ?? computeClusterId([memberId])),
      flags: {
        name,
        ...Object.fromEntries(Object.entries(urls).map(([flag, list]) => [flag, joinUrls(list)])),
        "initial-cluster": peerUrls.map((url) => `${name}=${url}`).join(","),
        "initial-cluster-token": token,
        // With "new", a member that lost its data would bootstrap an empty cluster without auth.
        "initial-cluster-state": "existing",
        "client-cert-auth": "true",
        "peer-client-cert-auth": "true",
      },
      newerFlags: Object.fromEntries(
        [...flags.rawValues]
          .filter(([flag]) => NEWER_FLAGS.includes(flag))
          .map(([flag, value]) => [flag, withAbsolutePaths(flag, value)]),
      ),
      sampleValues: this.#config.sampleValues,
      files: [...files.keys()],
    };
    const journal = this.#createJournal(restored, admin.certificate);
    const pkiState = ca?.rotation && { rotation: ca.rotation, holders: [] };
    return { settings, files, admin, journal, pkiState };
  }

  #createJournal(existing?: Survivor, adminCertificate = ""): InitJournal {
    const { context, contextsFile, restore } = this.#options;
    const needsRestore = restore !== undefined;
    const isRestored = existing !== undefined && !needsRestore;
    return {
      isRestored,
      needsRestore,
      walDir: this.#walDir,
      context,
      contextsFile,
      adminCertificate,
    };
  }

  /** Auth comes last, because it is the only change to restored data that cannot be undone. */
  async #apply({ settings, files, admin, journal, pkiState }: Plan): Promise<void> {
    const { fs } = this.#env;
    const dataDir = this.#dataDir;
    await writeJournal(fs, dataDir, journal);
    const directory = join(dataDir, JOINED_DIR);
    await this.#directories.create(directory);
    for (const [flag, pem] of files) await writeText(fs, join(directory, savedFileName(flag)), pem);
    if (pkiState !== undefined) {
      await writeText(fs, join(directory, STATE_FILE), JSON.stringify(pkiState));
    }
    await writeText(
      fs,
      join(directory, JOINED_FILE),
      `${JSON.stringify(settings, undefined, 2)}\n`,
    );
    await this.#writeConfigFile();
    const config = await loadMemberConfig(this.#options.configFile);
    const endpoints = config.flags["advertise-client-urls"].map(({ text }) => text);
    await new AdminContext(fs, journal).create(admin, endpoints, this.#directories);
    const storageEngine = getStorageEngine(this.#config.flags);
    await enableAuth({ ...config, storageEngine }, admin, this.#env, {
      settings: this.#getClusterSettings(journal),
      sans: this.#options.sans,
    });
  }

  /** A restored cluster keeps its settings, and a cluster setting must not override the operator's flag. */
  #getClusterSettings({ isRestored, needsRestore }: InitJournal): Setting[] {
    const flag = "early-compaction-keep";
    if (isRestored || needsRestore === true || this.#config.flags.isSet(flag)) return [];
    return [{ flag, value: String(EARLY_COMPACTION_REVISIONS) }];
  }

  /** The file holds no secrets, and a service user must be able to read it. */
  async #writeConfigFile(): Promise<void> {
    if (this.#config.exists) return;
    const { fs } = this.#env;
    const path = this.#options.configFile;
    const auditLog = this.#options.memberFlags.get("audit-log");
    await this.#directories.create(dirname(path), 0o755);
    await writeText(fs, path, formatConfigFile(this.#dataDir, auditLog), 0o644);
  }

  /**
   * Removes what a run has written. Resolves to false if it has started a restored member: the journal then stays, as
   * proof that no client has used the member.
   */
  async #undo(journal: InitJournal): Promise<boolean> {
    const { fs } = this.#env;
    const dataDir = this.#dataDir;
    const { walDir, isRestored } = journal;
    await new AdminContext(fs, journal).remove(journal.adminCertificate);
    const joined = join(dataDir, JOINED_DIR);
    for (const name of await this.#listSavedFiles()) await fs.remove(join(joined, name));
    if ((await listDirectory(fs, joined)).length === 0) await fs.remove(joined);
    await fs.remove(join(dataDir, RESTORE_WORK_DIR));
    if (isRestored) {
      const member = await readMember(this.#env, { dataDir, walDir });
      if (member !== undefined && hasRun(member)) return false;
    } else {
      await fs.remove(join(dataDir, "member"));
      const logFiles = (await listDirectory(fs, walDir)).filter((name) => name !== "lost+found");
      for (const name of logFiles) await fs.remove(join(walDir, name));
    }
    await removeJournal(fs, dataDir);
    return true;
  }
}
