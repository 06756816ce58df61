/** Finds the clients that still use a certificate of the CA that a rotation retires. */
import { Certificates } from "@kvorum/proto";
import { Prober } from "../../diagnosis/prober.ts";
import type { Session } from "../../session/session.ts";
import type { MemberPki } from "../shared/signers.ts";

export interface StaleClient {
  readonly name: string;
  readonly address: string;
  readonly isConnected: boolean;
  readonly lastSeenMs: number;
  /** The members that reported the client. */
  readonly members: readonly string[];
}

export interface StaleClients {
  readonly clients: readonly StaleClient[];
  /** The members whose clients are unknown. */
  readonly unchecked: readonly { readonly name: string; readonly reason: string }[];
}

const keyOf = ({ name, address }: Pick<StaleClient, "name" | "address">): string =>
  `${address} ${name}`;

export async function readStaleClients(
  session: Session,
  members: readonly MemberPki[],
): Promise<StaleClients> {
  const prober = new Prober(session);
  const responses = await Promise.all(
    members.map(async ({ name, endpoint, problem }) => {
      if (problem !== undefined) return { name, missing: problem };
      const response = await prober.probe(endpoint, (client, options) =>
        client.call(Certificates.trust, {}, { ...options, retry: "repeatable" }),
      );
      return { name, ...response };
    }),
  );
  const reports = responses.flatMap((response) =>
    "value" in response
      ? response.value.staleClients.map((client) => ({ ...client, member: response.name }))
      : [],
  );
  // A client connects to one member at a time, so the others never see its new certificate.
  const renewed = Map.groupBy(
    responses.flatMap((response) => ("value" in response ? response.value.renewedClients : [])),
    keyOf,
  );
  const isStale = (client: (typeof reports)[number]): boolean =>
    client.isConnected ||
    (renewed.get(keyOf(client)) ?? []).every(({ lastSeen }) => lastSeen < client.lastSeen);
  const groups = Map.groupBy(reports.filter(isStale), keyOf);
  return {
    clients: [...groups.values()].map((group) => ({
      name: group[0]?.name ?? "",
      address: group[0]?.address ?? "",
      isConnected: group.some(({ isConnected }) => isConnected),
      lastSeenMs: Math.max(...group.map(({ lastSeen }) => lastSeen)),
      members: group.map(({ member }) => member),
    })),
    unchecked: responses.flatMap((response) =>
      "missing" in response ? [{ name: response.name, reason: response.missing }] : [],
    ),
  };
}
