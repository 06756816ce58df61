/** Runs a member for the daemon, the embedding API and `kvorum init`: prepares its start, and carries out the plan. */
import type { Config } from "../../config/config.ts";
import { requireConfig } from "../../config/parse-config.ts";
import { Daemon } from "../daemon.ts";
import { releaseMemory } from "../../base/env/process-memory.ts";
import { stayAlive } from "../../base/env/stay-alive.ts";
import { assert } from "../../base/lib/assert.ts";
import { toError } from "../../base/lib/error-code.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import { RestartForSnapshotError } from "../../member/snapshots/snapshot-transfer.ts";
import type { Admission } from "../../features/join/joiner/join-cluster.ts";
import type { ConversionTarget } from "../../features/migration/adopt/adopt.ts";
import type { StartupOptions } from "./context.ts";
import type { StartPlan } from "./plan.ts";
import { findRefusal, type PreparedStart, prepareStart } from "./prepare.ts";

/** A leader dials a new member at once, so a longer silence means a wrong address or a firewall. */
const FIRST_CONTACT_TIMEOUT_MS = 30_000;
const RELEASE_CHECK_MS = 500;

export interface MemberRunnerOptions extends StartupOptions {
  /** Called when the member stops on its own: with the error if it failed, or with undefined if it was removed. */
  readonly onStopped: (failure: Error | undefined) => void;
  /** True for the copy that `kvorum dev --restore` serves. */
  readonly isRehearsal?: boolean;
}

export class MemberRunner {
  readonly #options: MemberRunnerOptions;
  readonly #serving = Promise.withResolvers<void>();
  #config: Config;
  #daemon: Daemon | undefined;
  /** Set from the moment that this run has added the member to a cluster until the member serves. */
  #admission: Admission | undefined;
  #undoing: Promise<void> | undefined;
  #isStopping = false;
  /** The stop of the daemon that a restart replaces, which may still be serving its last requests. */
  #previousStop: Promise<void> | undefined;

  constructor(options: MemberRunnerOptions) {
    assert(!options.config.flags["dry-run"], "a dry run starts no member");
    this.#options = options;
    this.#config = options.config;
  }

  /** Includes the settings that the member has received from its cluster. */
  get config(): Config {
    return this.#config;
  }

  /** Resolves when clients are served. Rejects with an error whose message is for the operator. */
  start(): Promise<void> {
    this.#settle(this.#launch());
    return this.#serving.promise;
  }

  describe(): string {
    return this.#daemon?.describe() ?? "starting";
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    // A join that the cluster has reached is left alone, so that a restart resumes catching up.
    const shouldUndo = this.#isUnreached;
    await Promise.all([this.#daemon?.stop(), this.#previousStop]);
    if (shouldUndo) await this.#undo();
  }

  get #isUnreached(): boolean {
    return this.#admission !== undefined && this.#daemon?.hasHadLeader !== true;
  }

  #settle(launch: Promise<void>): void {
    launch.catch((error: unknown) => this.#afterUndo(() => this.#serving.reject(toError(error))));
  }

  async #launch(removedFrom?: bigint): Promise<void> {
    const { env, input } = this.#options;
    const config = this.#config;
    const prepared = await stayAlive(prepareStart({ ...this.#options, config }));
    const { plan } = prepared;
    try {
      this.#report(prepared);
      if (this.#isStopping) return;
      if (plan.kind === "accept-invitation") return await this.#join(await plan.join.commit());
      const daemon = new Daemon({
        config,
        input,
        env,
        removedFrom,
        isRehearsal: this.#options.isRehearsal,
        initialState: "state" in plan ? plan.state : undefined,
        isForceIgnored: plan.kind === "restart" && config.flags["force-new-cluster"],
        prepareDirectory: (target) => convert(plan, target),
        onStopped: (failure) => this.#onStopped(failure),
        onRejoin: (from) => this.#settle(this.#relaunch(from)),
      });
      this.#daemon = daemon;
      await daemon.start();
      if (this.#daemon !== daemon) return;
      if (this.#undoing === undefined) this.#admission = undefined;
      this.#serving.resolve();
    } finally {
      prepared.directory.unlock?.();
    }
  }

  /** Throws if the start is refused. */
  #report(prepared: PreparedStart): void {
    const refusal = findRefusal(prepared);
    if (refusal !== undefined) throw refusal;
    const { log } = this.#options.env;
    for (const result of prepared.results) {
      if (result.level !== "warning" && result.level !== "obstacle") continue;
      // The members of a new cluster start one after another.
      const isUsual = result.subject === "peers" && result.level === "warning";
      log[isUsual ? "info" : "warn"]("startup check", {
        check: result.subject,
        result: result.text,
      });
    }
    log.info("verified the startup plan", { plan: prepared.plan.kind });
  }

  #join(admission: Admission): Promise<void> {
    this.#admission = admission;
    this.#config = admission.config;
    this.#options.env.clock.setTimer(FIRST_CONTACT_TIMEOUT_MS, () => {
      if (!this.#isUnreached || this.#isStopping) return;
      const remedy =
        "open that port to the other members, or correct --initial-advertise-peer-urls";
      const problem = `no leader has connected to this member at ${admission.config.peerUrls.join(", ")}`;
      this.#onStopped(new StartError(`${problem}: ${remedy}`));
    });
    this.#watchForOldPeers();
    return this.#launch();
  }

  /** An inviter does not report its release, so a joining member learns it from the first Raft stream. */
  #watchForOldPeers(): void {
    this.#options.env.clock.setTimer(RELEASE_CHECK_MS, () => {
      if (!this.#isUnreached || this.#isStopping) return;
      const refusal = this.#daemon?.releaseRefusal;
      if (refusal === undefined) this.#watchForOldPeers();
      else this.#onStopped(new StartError(`cannot join the cluster: ${refusal}`));
    });
  }

  /** Parses the configuration again, because the member may have saved its cluster's settings. */
  async #relaunch(removedFrom: bigint | undefined): Promise<void> {
    await this.#stopDaemon();
    this.#config = requireConfig(this.#options.input);
    await this.#launch(removedFrom);
  }

  #onStopped(failure: Error | undefined): void {
    if (failure instanceof RestartForSnapshotError) this.#restart();
    else this.#afterUndo(() => this.#options.onStopped(failure));
  }

  #restart(): void {
    if (this.#isStopping) return;
    // A leader has reached this member, but the next daemon does not know that, and its join would be withdrawn.
    this.#admission = undefined;
    this.#options.env.log.warn("restarting the member to load a snapshot", {
      reason: "the old and the new store may not fit into memory together",
    });
    // `start` may have resolved already, and then cannot report a failure.
    this.#replaceDaemon().catch((error: unknown) => this.#onStopped(toError(error)));
  }

  async #replaceDaemon(): Promise<void> {
    await this.#stopDaemon();
    await releaseMemory();
    await this.#launch();
  }

  async #stopDaemon(): Promise<void> {
    const daemon = this.#daemon;
    this.#daemon = undefined;
    if (daemon !== undefined) this.#previousStop = daemon.stop();
    await this.#previousStop;
  }

  /** A failed first start undoes the join. Later calls queue behind the first, which has the original cause. */
  #afterUndo(report: () => void): void {
    if (this.#admission === undefined) report();
    else void this.#undo().then(report);
  }

  #undo(): Promise<void> {
    return (this.#undoing ??= this.#admission?.withdraw() ?? Promise.resolve());
  }
}

async function convert(plan: StartPlan, target: ConversionTarget): Promise<void> {
  if (plan.kind !== "convert" && plan.kind !== "finish-conversion") return;
  const { convertEtcdData, finishConversion } = await import(
    "../../features/migration/adopt/adopt.ts"
  );
  await (plan.kind === "convert" ? convertEtcdData(target, plan.member) : finishConversion(target));
}
