/**
 * The host names and addresses that every member serves to clients, such as a load balancer's. Each is a cluster setting
 * of its own, so concurrent changes do not conflict, backups carry them, and every release applies them alike.
 */
import type { X509Certificate } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import {
  canonicalHost,
  type ChangeNamesRequest,
  SettingsChangeRequest,
  type SharedNamesDetails,
} from "@kvorum/proto";
import { failedPrecondition, invalidArgument } from "../../base/lib/status-errors.ts";
import { quoteInput } from "../../base/lib/value-error.ts";
import { SHARED_NAME_PREFIX } from "../../store/state/cluster-settings.ts";
import { isValidFor } from "../../transport/tls/certificate-names.ts";
import { checkHost, servingCa } from "./issuer.ts";
import type { Keystore } from "./keystore.ts";
import { getPeerHosts, listHosts, LOCAL_HOSTS, type NameLists } from "./member-hosts.ts";
import type { PkiCluster } from "./peer-protocol.ts";
import type { TrustStore } from "./trust-recorder.ts";

/** The names are part of every TLS handshake, and of the metadata of a status response. */
const NAMES_MAX = 100;
const NAMES_BYTES_MAX = 2048;
/** No host has the empty name, so its record can say that `adopt` has run. */
const ADOPTED = { flag: SHARED_NAME_PREFIX, value: "adopted" };

/** A removed name keeps its record, which tells it from a member's own hosts in a certificate. */
const toRecords = (names: readonly string[], value: keyof NameLists) =>
  names.map((name) => ({ flag: SHARED_NAME_PREFIX + name, value }));

/** A member's certificate for the client port, and the hosts in its URLs. */
interface Served {
  readonly leaf: X509Certificate | undefined;
  readonly hosts: readonly string[];
}

export class SharedNames {
  readonly #store: TrustStore;
  readonly #cluster: PkiCluster;
  readonly #observed = new Map<bigint, Served>();
  #mayAdopt = true;
  #confirmed: NameLists | undefined;

  constructor(store: TrustStore, cluster: PkiCluster) {
    this.#store = store;
    this.#cluster = cluster;
  }

  /** Needs no quorum, and may be stale. */
  get lists(): NameLists {
    const withValue = (wanted: keyof NameLists): string[] =>
      [...this.#store.settings()]
        .filter(([flag, value]) => flag.startsWith(SHARED_NAME_PREFIX) && value === wanted)
        .map(([flag]) => flag.slice(SHARED_NAME_PREFIX.length))
        .toSorted();
    return { shared: withValue("shared"), removed: withValue("removed") };
  }

  /** False while a signer has not acted on the names that this member has applied. */
  get isSettled(): boolean {
    return isDeepStrictEqual(this.lists, this.#confirmed);
  }

  /**
   * Returns undefined without a quorum. A signer then leaves the names in the certificates as they are, because it
   * could undo the work of another signer that has applied more of the log.
   */
  async confirm(): Promise<NameLists | undefined> {
    const { shared, removed } = this.lists;
    const hasQuorum = async (): Promise<boolean> =>
      this.#store.isWritable() &&
      this.#cluster.readBarrier().then(
        () => true,
        () => false,
      );
    const isCurrent = shared.length + removed.length === 0 || (await hasQuorum());
    this.#confirmed = isCurrent ? this.lists : undefined;
    return this.#confirmed;
  }

  /** Resolves to false if the records were already as requested. Rejects with an `EtcdError`, and then changes nothing. */
  async change(request: ChangeNamesRequest, keystore: Keystore): Promise<boolean> {
    const [add, remove] = [normalize(request.add), normalize(request.remove)];
    const both = add.find((name) => remove.includes(name));
    if (both !== undefined) throw invalidArgument(`${both} cannot be both added and removed`);
    const { shared, removed } = this.lists;
    const unknown = remove.find((name) => !shared.includes(name) && !removed.includes(name));
    if (unknown !== undefined) {
      throw invalidArgument(
        `${quoteInput(unknown)} is not a shared name: the cluster has ${shared.join(", ") || "none"}`,
      );
    }
    const added = add.filter((name) => !shared.includes(name));
    const dropped = remove.filter((name) => shared.includes(name));
    if (added.length > 0)
      checkSize([...shared.filter((name) => !dropped.includes(name)), ...added]);
    for (const name of added) {
      checkHost(name);
      this.#checkNoPeerHost(name);
    }
    const violation = await servingCa(keystore, "client").findViolation({ hosts: add });
    if (violation !== undefined) {
      throw failedPrecondition(`${violation}: use other names, or a CA that permits these`);
    }
    const set = [...toRecords(added, "shared"), ...toRecords(dropped, "removed")];
    if (set.length === 0) return false;
    if (!this.#store.isWritable()) {
      throw failedPrecondition(
        "shared names need a leader, and Kvorum on every member: restore the quorum, or complete the migration",
      );
    }
    await this.#store.change(SettingsChangeRequest.create({ set }));
    return true;
  }

  /** Shares, once for each cluster, the names that an older `init --san` gave only to the first member. */
  async adopt(find: () => Promise<readonly string[] | undefined>): Promise<readonly string[]> {
    const isDone = this.#store.settings().has(ADOPTED.flag);
    if (isDone || !this.#mayAdopt || !this.#store.isWritable()) return [];
    const found = await find();
    this.#mayAdopt = found !== undefined;
    if (found === undefined) return [];
    const taken = this.#cluster.members().flatMap((member) => getPeerHosts(member, this.#cluster));
    const names = found.filter(
      (name) => !taken.includes(name) && !this.#store.settings().has(SHARED_NAME_PREFIX + name),
    );
    const set = [...toRecords(names, "shared"), ADOPTED];
    await this.#store.change(SettingsChangeRequest.create({ set }));
    return names;
  }

  /** A signer reports the certificates that it has seen, for members that are out of a client's reach. */
  observe(id: bigint, served: Served): void {
    this.#observed.set(id, served);
    for (const known of this.#observed.keys()) {
      if (this.#cluster.isRemoved(known)) this.#observed.delete(known);
    }
  }

  describe(own: Served): SharedNamesDetails {
    const { shared, removed } = this.lists;
    const all = new Map(this.#observed).set(this.#cluster.localId, own);
    const members = [...all].map(([id, { leaf, hosts }]) => {
      const listed = leaf === undefined ? [] : listHosts(leaf);
      const kept = [...hosts.map(canonicalHost), ...LOCAL_HOSTS];
      // An operator's certificate may cover a name with a wildcard.
      const isServed = (name: string): boolean =>
        listed.includes(name) || (leaf !== undefined && isValidFor(leaf, name));
      return {
        id: id.toString(16),
        missing: shared.flatMap((name, index) => (isServed(name) ? [] : [index])),
        obsolete: removed.filter((name) => listed.includes(name) && !kept.includes(name)),
      };
    });
    return { names: shared, members: shared.length + removed.length === 0 ? [] : members };
  }

  #checkNoPeerHost(name: string): void {
    for (const member of this.#cluster.members()) {
      const hosts = getPeerHosts(member, this.#cluster);
      const label = `member ${member.name || member.id.toString(16)}`;
      if (hosts.includes(name)) {
        throw failedPrecondition(
          `${name} identifies ${label} on the peer port, so it cannot be shared: use a name of the whole cluster`,
        );
      }
    }
  }
}

function normalize(names: readonly string[]): string[] {
  return [...new Set(names.map((name) => canonicalHost(name.trim())))];
}

function checkSize(names: readonly string[]): void {
  if (names.length <= NAMES_MAX && names.join("").length <= NAMES_BYTES_MAX) return;
  throw invalidArgument(
    `a cluster has at most ${NAMES_MAX} shared names, of ${NAMES_BYTES_MAX} characters in all: remove some, or use a wildcard`,
  );
}
