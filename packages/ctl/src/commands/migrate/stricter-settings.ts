/** Finds the TLS and token settings that etcd accepts and Kvorum treats more strictly. docs/reference/compatibility.md says why. */

type Flags = ReadonlyMap<string, string>;

const REFUSED = "Kvorum will not start with";

function checkSide(flags: Flags, side: "peer" | "client"): (string | false)[] {
  const prefix = side === "peer" ? "peer-" : "";
  const get = (name: string): string => flags.get(name) ?? "";
  const isOn = (name: string): boolean => /^(?:1|t|true)$/i.test(get(name));
  const [certAuth, ca] = [`${prefix}client-cert-auth`, `${prefix}trusted-ca-file`];
  const allowed = [`${side}-cert-allowed-cn`, `${side}-cert-allowed-hostname`];
  const hasCertificate = get(`${prefix}cert-file`) !== "";
  if (isOn(`${prefix}auto-tls`) && !hasCertificate) {
    return [certAuth, ca, `${side}-crl-file`, ...allowed].map(
      (name) =>
        (name === certAuth ? isOn(name) : get(name) !== "") &&
        `${REFUSED} --${prefix}auto-tls and --${name}, which etcd ignores: remove --${name}`,
    );
  }
  const lacksCa = hasCertificate && get(ca) === "" && get(`listen-${side}-urls`).includes("https:");
  return [
    lacksCa && isOn(certAuth) && `${REFUSED} --${certAuth} and no --${ca}: add --${ca}`,
    ...allowed.map(
      (name) =>
        get(name) !== "" &&
        get(name).split(",").includes("") &&
        `${REFUSED} an empty name in --${name}: remove the extra comma`,
    ),
  ];
}

/** `flags` are those on etcd's command line. Its variables may add others, so only the dry run is conclusive. */
export function findStricterSettings(flags: Flags): string[] {
  const suites = flags.get("cipher-suites")?.split(",") ?? [];
  const weakSuites = suites.filter((suite) => /_(?:RC4|3DES)_/.test(suite));
  const tokens = flags.get("auth-token");
  return [
    ...checkSide(flags, "client"),
    ...checkSide(flags, "peer"),
    weakSuites.length > 0 &&
      `${REFUSED} ${weakSuites.join(", ")} in --cipher-suites: remove RC4 and 3DES suites`,
    tokens === "" && `${REFUSED} an empty --auth-token: remove the flag`,
    tokens?.startsWith("jwt,") === true &&
      "after a change of users or roles, Kvorum rejects older JWTs for every request, and etcd only for keys: " +
        'clients must log in again on "revision of auth store is old"',
  ].filter((warning) => warning !== false);
}
