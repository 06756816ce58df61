/** Serves the Traffic service: checks permissions, and changes limits and protections through the log. */
import {
  type ClientKillRequest,
  type ClientKillResponse,
  type ClientListRequest,
  type ClientListResponse,
  EMPTY_BYTES,
  EtcdError,
  GrpcCode,
  LimitListResponse,
  LimitState,
  type Permission,
  Permission_Type,
  ProtectionListResponse,
  RuleChangeResponse,
  type Setting,
  SettingsChangeRequest,
  type TopRequest,
  type TopResponse,
} from "@kvorum/proto";
import { type AuthStore, ROOT } from "../../store/auth/auth-store.ts";
import type { Caller, GetCaller } from "../../store/auth/caller.ts";
import { GrantedKeys } from "../../store/auth/granted-keys.ts";
import type { Env } from "../../base/env/env.ts";
import { toKeyInterval } from "../../store/mvcc/key-interval.ts";
import { killClients, listClients } from "./clients.ts";
import { overlapsPrefix } from "./request-ranges.ts";
import { checkRuleCount } from "../../store/state/traffic-rules.ts";
import { reportTop, type Viewer } from "./top.ts";
import { type Accounts, TrafficControl } from "./traffic-control.ts";
import type { Credentials } from "../../member/interfaces.ts";
import type { ServiceOptions } from "../../member/services/service-options.ts";

/** How long after its last rejection a limit is reported as rejecting. */
const REJECTING_MS = 60_000;

export interface TrafficServiceOptions extends ServiceOptions, Pick<Env, "clock" | "log"> {
  /** Throws an `EtcdError` for invalid credentials. */
  readonly resolveCaller: (credentials: Credentials) => Caller;
  readonly ready: Promise<void>;
  readonly hasLeader: () => boolean;
  readonly readBusyMs: (() => number) | undefined;
}

export class TrafficService {
  readonly control: TrafficControl;
  readonly #options: TrafficServiceOptions;

  constructor(options: TrafficServiceOptions) {
    const { state } = options;
    this.#options = options;
    const getRules = () => state.settings.rules;
    this.control = new TrafficControl({ ...options, accounts: createAccounts(options), getRules });
    // A starting member applies old writes at full speed, which would look like an overload by their clients.
    void options.ready.then(() => {
      state.scheduler.onUsage = (requester, ms) => this.control.worked(requester, ms);
    });
  }

  top(request: TopRequest, caller: Caller): TopResponse {
    return reportTop(this.control, request, this.#viewer(caller));
  }

  clientList(request: ClientListRequest, caller: Caller): ClientListResponse {
    const callerId = caller.client?.connection;
    return listClients(this.control, request, { ...this.#viewer(caller), callerId });
  }

  clientKill(request: ClientKillRequest, caller: Caller): ClientKillResponse {
    const { state, log } = this.#options;
    state.auth.checkRoot(caller);
    const response = killClients(this.control, request, caller.client?.connection);
    if (response.count > 0 || response.blocks.length > 0) {
      log.warn(request.unblock ? "unblocked clients" : "killed client connections", {
        ...request.filter,
        connections: response.count,
        "block-ms": request.blockMs,
        by: caller.user,
      });
    }
    return response;
  }

  async setRule(setting: Setting, getCaller: GetCaller): Promise<RuleChangeResponse> {
    const { state, reads } = this.#options;
    await reads.wait();
    checkRuleCount(setting.flag, state.settings.rawValues);
    return this.#change({ set: [setting] }, getCaller);
  }

  /** `missing` is the error message if there is no such rule. */
  async unsetRule(
    name: string,
    missing: string,
    getCaller: GetCaller,
  ): Promise<RuleChangeResponse> {
    const { state, reads } = this.#options;
    await reads.wait();
    if (!state.settings.rawValues.has(name)) throw new EtcdError(GrpcCode.NotFound, missing);
    return this.#change({ unset: [name] }, getCaller);
  }

  async limitList(getCaller: GetCaller): Promise<LimitListResponse> {
    await this.#catchUp();
    this.#options.state.auth.checkRoot(getCaller());
    const sinceMs = this.control.clock.monotonicMs() - REJECTING_MS;
    const limits = this.control.limiter.all.map(
      ({ limit, delayed, rejected, reported, lastRejectedMs }) =>
        LimitState.create({
          limit,
          delayed,
          rejected,
          reported,
          rejecting: lastRejectedMs > sinceMs,
        }),
    );
    return LimitListResponse.create({ limits });
  }

  async protectionList(getCaller: GetCaller): Promise<ProtectionListResponse> {
    const { state } = this.#options;
    await this.#catchUp();
    const caller = getCaller();
    state.auth.checkUser(caller);
    const protections = state.protections.all.filter(({ prefix }) =>
      this.control.accounts.hasAccess(caller.user, prefix),
    );
    return ProtectionListResponse.create({ protections });
  }

  /** Without a leader, the local rules are the ones in force. */
  async #catchUp(): Promise<void> {
    if (this.#options.hasLeader()) await this.#options.reads.wait();
  }

  async #change(
    change: Partial<SettingsChangeRequest>,
    getCaller: GetCaller,
  ): Promise<RuleChangeResponse> {
    const request = SettingsChangeRequest.create(change);
    const { header } = await this.#options.proposals.submit("settingsChange", request, getCaller());
    return RuleChangeResponse.create({ header });
  }

  #viewer(caller: Caller): Viewer {
    const { auth } = this.#options.state;
    if (auth.isRoot(caller)) return { onlyUser: undefined, mayRead: () => true };
    const readable = new GrantedKeys(
      getPermissions(auth, caller.user)
        .filter(({ permType }) => permType !== Permission_Type.WRITE)
        .map(({ key, rangeEnd }) => toKeyInterval(key, rangeEnd)),
    );
    return {
      onlyUser: caller.user,
      mayRead: ({ key, rangeEnd = EMPTY_BYTES }) => readable.covers(toKeyInterval(key, rangeEnd)),
    };
  }
}

/** For a user without the root role. */
function getPermissions(auth: AuthStore, user: string): Permission[] {
  const roles = auth.hasUser(user) ? auth.user(user).roles : [];
  return roles.flatMap((role) => auth.rolePermissions(role));
}

function createAccounts({ state, resolveCaller }: TrafficServiceOptions): Accounts {
  const isRoot = (user: string): boolean =>
    !state.auth.isEnabled || state.auth.hasRole({ user }, ROOT);
  return {
    get isEnabled() {
      return state.auth.isEnabled;
    },
    findUser(credentials) {
      try {
        return resolveCaller(credentials).user;
      } catch (error) {
        if (error instanceof EtcdError) return undefined;
        throw error;
      }
    },
    hasUser: (user) => state.auth.hasUser(user),
    isRoot,
    hasAccess: (user, prefix) =>
      isRoot(user) ||
      getPermissions(state.auth, user).some((granted) => overlapsPrefix(granted, prefix)),
  };
}
