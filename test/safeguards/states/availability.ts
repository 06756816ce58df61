/** Measures what the Go client and jetcd see on all endpoints, each with a certificate and with a password. */
import { goTools } from "../../harness/go-tools.ts";
import { installJava, JAVA_COMMAND } from "../../real-clients/install.ts";
import { GoProgram } from "../go-program.ts";
import type { Testbed } from "../testbed.ts";

/** This is both the name and the password. */
const USER = "application";

/** What one client has seen since its previous report. */
export interface Availability {
  readonly client: string;
  readonly calls: number;
  readonly errors: readonly string[];
  /** The longest time for which one of its watches had no event. */
  readonly silenceMs: number;
}

export type AvailabilityProgram = GoProgram<Availability[]>;

let javaInstallation: ReturnType<typeof installJava> | undefined;

export async function startGoClient(args: readonly string[]): Promise<AvailabilityProgram> {
  const tools = await goTools("availability");
  if (tools.skip !== false) throw new Error(tools.skip);
  return new GoProgram(tools.path.availability, args);
}

export async function addPasswordUser({ client }: Testbed): Promise<void> {
  await client.auth.userAdd(USER, USER);
  await client.auth.userGrantRole(USER, "root");
}

/** Starts new clients, because the watches of earlier ones have moved away from the members that had a fault. */
export async function startClients(bed: Testbed): Promise<AvailabilityProgram[]> {
  const installed = await (javaInstallation ??= installJava());
  if ("skip" in installed) throw new Error(installed.skip);
  const { caFile, rootFiles, tlsFlags } = bed;
  const endpoints = bed.endpoints.join();
  const [java, ...javaFlags] = JAVA_COMMAND;
  const javaArgs = [endpoints, caFile, rootFiles.certFile, rootFiles.keyFile, USER];
  return [
    await startGoClient([...tlsFlags, `--endpoints=${endpoints}`, `--user=${USER}`]),
    new GoProgram(java!, [...javaFlags, "Availability", ...javaArgs]),
  ];
}
