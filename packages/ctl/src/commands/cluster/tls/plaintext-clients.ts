/** Asks the members in the mode `allowed` which hosts connect without TLS. */
import { Certificates, type StaleClient } from "@kvorum/proto";
import type { MemberState } from "../../../diagnosis/observations.ts";
import type { Session } from "../../../session/session.ts";
import { getMode } from "./route.ts";

export interface PlaintextClient extends StaleClient {
  /** The member that has seen the host, and by whose clock `lastSeen` is. */
  readonly member: string;
}

export async function readPlaintextClients(
  { client, call }: Session,
  members: readonly MemberState[],
): Promise<PlaintextClient[]> {
  const read = async ({ name: member, endpoint }: MemberState): Promise<PlaintextClient[]> => {
    const { plaintextClients } = await call((options) =>
      client.call(Certificates.trust, {}, { ...options, endpoint, retry: "repeatable" }),
    );
    return plaintextClients.map((seen) => ({ ...seen, member }));
  };
  const serving = members.filter(({ isLearner, isReadReplica }) => !isLearner || isReadReplica);
  const lists = await Promise.all(
    serving.filter((member) => getMode(member) === "allowed").map(read),
  );
  return lists.flat().sort((a, b) => a.address.localeCompare(b.address));
}
