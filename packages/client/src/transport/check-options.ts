import { checkFunction, checkOption, hasFields } from "./check-argument.ts";
import { findIntendedField } from "./find-intended-field.ts";
import type { TransportOptions } from "./options.ts";

/** A client without one of these still works, but with no protection or no time limit. */
const CRITICAL_OPTIONS = ["tls", "authToken", "clusterId", "commandTimeoutMs", "dialTimeoutMs"];
/** The options may be part of a configuration, whose other fields have any type. */
const OWN_OPTION =
  /^((autoSync|probe)IntervalMs|(command|dial|keepalive)Time(out)?Ms|(maxRecv|maxSend|receiveWindow)Bytes|failFast)$/;

/** JavaScript callers get no type errors, and would otherwise see a call hang or fail much later. */
export function checkOptions(
  options: (TransportOptions & { readonly authToken?: unknown }) | undefined,
): void {
  const { endpoints, tls, authToken, balancing } = options ?? {};
  if (!Array.isArray(endpoints) || endpoints.some((each) => typeof each !== "string")) {
    throw new TypeError('endpoints must be an array, such as ["127.0.0.1:2379"]');
  }
  for (const [name, value] of Object.entries(options ?? {})) {
    if (OWN_OPTION.test(name)) checkOption(name, value);
    const intended = findIntendedField(name, CRITICAL_OPTIONS);
    // A text is a setting of the program's own, such as the variable AUTH_TOKEN.
    if (!value || typeof value === "string" || intended === undefined) continue;
    if (!(intended in options!)) throw new TypeError(`unknown field ${name}; set ${intended}`);
  }
  if (tls !== undefined && !hasFields(tls as unknown)) {
    throw new TypeError('tls must be an object, such as { caFile: "ca.pem" }');
  }
  if (balancing !== undefined && !["roundRobin", "pinned", "ordered"].includes(balancing)) {
    throw new TypeError('balancing must be "roundRobin", "pinned" or "ordered"');
  }
  if (authToken !== undefined) checkFunction("authToken", authToken);
  if (tls?.getCertificates !== undefined) checkFunction("getCertificates", tls.getCertificates);
  checkOption("reloadIntervalMs", tls?.reloadIntervalMs);
  checkOption("insecureSkipVerify", tls?.insecureSkipVerify);
  if (!((tls?.reloadIntervalMs ?? 1) > 0))
    throw new RangeError("reloadIntervalMs must be positive");
}
