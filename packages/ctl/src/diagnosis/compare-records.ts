/**
 * Compares what HashKV leaves out during a migration: users, roles, leases and members. A member cannot do this itself,
 * because etcd shows them only to clients. Nobody can read etcd's password hashes, so a member reports missing ones.
 */
import type { Client } from "@kvorum/client";
import { Auth, EtcdError, EtcdErrors, hasStatus, Permission } from "@kvorum/proto";
import { step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { hexId } from "../printers/table-data.ts";
import type { Session } from "../session/session.ts";
import type { Finding } from "./finding.ts";
import { type ClusterState, type MemberState, responsiveMembers } from "./observations.ts";

/** Maps a description, such as `user alice`, to the record's content. */
export type Records = ReadonlyMap<string, string>;

/** Two members are never read at the same instant, so a difference counts only if it is the same in every round. */
const ROUNDS = 3;
const CONCURRENT_READS = 32;
const NAMES_SHOWN_MAX = 3;

async function readRecords({ call }: Session, client: Client): Promise<Records> {
  const ask: typeof client.call = (method, request) =>
    call((options) => client.call(method, request, { ...options, retry: "repeatable" }));
  // This read is linearizable, so the member has caught up before it lists its leases.
  const { members } = await call((options) => client.cluster.memberList(options));
  const [{ leases }, { enabled, authRevision }, { users }, { roles }] = await Promise.all([
    call((options) => client.lease.leases(options)),
    ask(Auth.authStatus, {}),
    ask(Auth.userList, {}),
    ask(Auth.roleList, {}),
  ]);
  const records = new Map<string, string>();
  for (const { ID, peerURLs, isLearner } of members) {
    records.set(`member ${hexId(ID)}`, `${peerURLs.toSorted().join()} ${isLearner}`);
  }
  for (const { ID } of leases) records.set(`lease ${hexId(ID)}`, "");
  const reads = [
    ...users.map((name) => async () => {
      records.set(
        `user ${name}`,
        JSON.stringify((await ask(Auth.userGet, { name })).roles.toSorted()),
      );
    }),
    ...roles.map((role) => async () => {
      const { perm } = await ask(Auth.roleGet, { role });
      const encoded = perm.map((each) => Buffer.from(Permission.encode(each)).toString("hex"));
      // The root role permits everything, whatever it lists.
      records.set(`role ${role}`, role === "root" ? "" : encoded.sort().join());
    }),
  ];
  while (reads.length > 0) {
    await Promise.all(reads.splice(0, CONCURRENT_READS).map((read) => read().catch(ignoreDeleted)));
  }
  return records.set("auth status", `${enabled} ${authRevision}`);
}

function ignoreDeleted(error: unknown): void {
  if (!hasStatus(error, EtcdErrors.userNotFound, EtcdErrors.roleNotFound)) throw error;
}

/** Returns the descriptions of the records that keep differing. `read` reads both members again. */
export async function findLastingDifferences(
  read: () => Promise<readonly [Records, Records]>,
): Promise<string[]> {
  const [own, other] = await read();
  let names = [...new Set(own.keys()).union(other)].filter(
    (name) => own.get(name) !== other.get(name),
  );
  for (let round = 1; round < ROUNDS && names.length > 0; round++) {
    const [ownAgain, otherAgain] = await read();
    names = names.filter(
      (name) => ownAgain.get(name) === own.get(name) && otherAgain.get(name) === other.get(name),
    );
  }
  return names;
}

/** As with the hash, one reference that agrees is enough. */
async function compareMember(
  read: (member: MemberState) => Promise<Records>,
  member: MemberState,
  references: readonly MemberState[],
): Promise<Finding[]> {
  const { id, name: where } = member;
  let finding: Finding | undefined;
  for (const reference of references) {
    try {
      const names = await findLastingDifferences(() =>
        Promise.all([read(member), read(reference)]),
      );
      if (names.length === 0) return [];
      const more =
        names.length > NAMES_SHOWN_MAX ? ` and ${names.length - NAMES_SHOWN_MAX} more` : "";
      const problem = `differs from ${reference.name} in ${names.slice(0, NAMES_SHOWN_MAX).join(", ")}${more}`;
      const next = [
        "keep all data directories, and compare these records through each member's endpoint",
        step`remove the members that differ from the majority; for this one: ${kvorumctl("member remove", [hexId(id)])}`,
      ];
      finding = { where, severity: "critical", problem, next };
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      const problem = `its users, roles, leases and members cannot be compared with those of ${reference.name}: ${error.message}`;
      const isDenied = error.is(EtcdErrors.permissionDenied) || error.is(EtcdErrors.userEmpty);
      const next = [
        isDenied
          ? "authenticate as a user with the root role"
          : step`run ${kvorumctl("migrate status")} again`,
      ];
      finding ??= { where, severity: "warning", problem, next };
    }
  }
  return finding === undefined ? [] : [finding];
}

/** Returns what the member itself knows to be missing from its data. */
export function findLostRecords({ name: where, about }: MemberState): Finding[] {
  if (about?.migration?.hasV2Keys !== true) return [];
  const next = [
    "its log names them: copy them to the v3 API, and delete them through an etcd member",
    "if this finding stays once they are deleted, restart this member",
  ];
  return [{ where, severity: "critical", problem: "lacks the v2 keys that etcd stores", next }];
}

/** Compares each migrating member with the etcd members, or with another Kvorum member if none is left. */
export async function compareRecords(session: Session, state: ClusterState): Promise<Finding[]> {
  // An ordinary learner serves none of these reads.
  const members = responsiveMembers(state)
    .map(([member]) => member)
    .filter(({ isLearner, about }) => !isLearner || about?.migration?.isShadow === true);
  const etcd = members.filter(({ about }) => about === undefined);
  const migrating = members.filter(({ about }) => about?.migration !== undefined);
  // Each member gets its own client, and thus its own login, because etcd rejects a shadow member's tokens.
  const clients = new Map(
    members.map((member) => [member, session.createExtraClient({ endpoints: [member.endpoint] })]),
  );
  const read = (member: MemberState): Promise<Records> =>
    readRecords(session, clients.get(member)!);
  let findings: Finding[] = [];
  // A Kvorum member from which most others differ is itself the one to report, so the next one becomes the reference.
  for (const references of etcd.length > 0 ? [etcd] : migrating.map((member) => [member])) {
    const others = migrating.filter((member) => !references.includes(member));
    findings = (
      await Promise.all(others.map((member) => compareMember(read, member, references)))
    ).flat();
    if (findings.length <= migrating.length / 2) break;
  }
  for (const client of clients.values()) client.close();
  return [...migrating.flatMap(findLostRecords), ...findings];
}
