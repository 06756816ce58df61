/** Judges the output of `kvorumctl status` against the injected faults. */

export interface Node {
  readonly name: string;
  readonly address: string;
}

/** A fact that `status` must state. */
export interface Cause {
  /** Matches a finding, as "WHERE: PROBLEM" on one line, with member names in place of addresses. */
  readonly pattern: RegExp;
  /** The members that must be queryable for the cause to be observable. */
  readonly needs: readonly Node[];
}

/** Describes the effect of a fault on the cluster. */
export interface Effect {
  readonly causes?: readonly Cause[];
  /** The members that the operator cannot query, each with the findings that name the reason. */
  readonly hidden?: readonly { readonly node: Node; readonly reason: RegExp }[];
  /** The members whose processes are not running. */
  readonly stopped?: readonly Node[];
  /** The links that may carry no messages, as "m1 -> m2". */
  readonly links?: readonly string[];
  /** If set, `status` can observe the fault only if it is given more than this endpoint. */
  readonly blindEndpoint?: Node;
  /** The members that must be replaced although their processes may be running. */
  readonly unusable?: readonly Node[];
}

export interface Sample {
  readonly nodes: readonly Node[];
  readonly endpoints: readonly Node[];
  readonly code: number | undefined;
  readonly output: string;
  /** True if a client failed through one member both before and after `status`. */
  readonly isFailing: boolean;
  /** True if two members have different contents at the same revision. */
  readonly isDivergent?: boolean;
}

export interface Verdict {
  /** Never acceptable. */
  readonly violations: readonly string[];
  /** Acceptable only while the fault is being detected, or the cluster is recovering. */
  readonly pending: readonly string[];
}

const ATTENTION = 7;
const ALL_IS_WELL = "All is well.";

function parseFindings({ output, nodes }: Sample): string[] {
  let text = output.slice(output.indexOf("\n\n") + 2);
  for (const { name, address } of nodes) {
    text = text.replaceAll(new RegExp(`(https://)?${address}:2379`, "g"), name);
  }
  // Steps are indented by four spaces, and the continuation of a problem by two.
  return text
    .replaceAll(/\n {4}.*/g, "")
    .replaceAll("\n  ", " ")
    .split("\n");
}

/** If no endpoint can be queried, `status` cannot learn of the other members. */
function observableCauses(effects: readonly Effect[], { endpoints }: Sample): RegExp[] {
  const hidden = effects.flatMap((effect) => effect.hidden ?? []);
  const isHidden = (node: Node): boolean => hidden.some((item) => item.node === node);
  const isBlind = endpoints.every(isHidden);
  const reasons = hidden
    .filter(({ node }) => !isBlind || endpoints.includes(node))
    .map(({ node, reason }) => new RegExp(`^${node.name}: .*(${reason.source})`));
  const causes = effects
    .filter(({ blindEndpoint }) => !isBlind && endpoints.some((node) => node !== blindEndpoint))
    .flatMap((effect) => effect.causes ?? [])
    .filter(({ needs }) => !needs.some(isHidden));
  return [...reasons, ...causes.map(({ pattern }) => pattern)];
}

const stoppedNames = (effects: readonly Effect[]): string[] =>
  effects.flatMap((effect) => effect.stopped ?? []).map(({ name }) => name);

/** Returns the suggested commands that would discard a running member. */
function unsafeAdvice(effects: readonly Effect[], { output, nodes }: Sample): string[] {
  const stopped = stoppedNames(effects);
  const unusable = effects.flatMap((effect) => effect.unusable ?? []).map(({ name }) => name);
  const replaceable = [...stopped, ...unusable];
  const commands = [
    ...nodes.flatMap(({ name }) => (replaceable.includes(name) ? [] : [`member replace ${name}`])),
    ...(stopped.length > nodes.length / 2 ? [] : ["cluster rescue"]),
  ];
  return commands.filter((command) => output.replaceAll(/\s+/g, " ").includes(command));
}

function wrongBlame(effects: readonly Effect[], findings: readonly string[]): string[] {
  const stopped = stoppedNames(effects);
  const links = effects.flatMap((effect) => effect.links ?? []);
  return findings.filter((finding) => {
    const down = /^(\w+): down/.exec(finding)?.[1];
    const link = /the link (m\d -> m\d) is broken/.exec(finding)?.[1];
    return (
      (down !== undefined && !stopped.includes(down)) ||
      (link !== undefined && !links.includes(link))
    );
  });
}

/** `effects` is empty for a cluster that has been healed. */
export function judge(effects: readonly Effect[], sample: Sample, secret: string): Verdict {
  const { code, output, isFailing } = sample;
  const findings = parseFindings(sample);
  const causes = observableCauses(effects, sample);
  const unnamed = causes.filter((cause) => !findings.some((finding) => cause.test(finding)));
  const isWell = output.includes(ALL_IS_WELL);
  const failed = (checks: Record<string, boolean>): string[] =>
    Object.keys(checks).filter((text) => checks[text]);
  const hasSymptoms = ({ causes = [], hidden = [] }: Effect) => causes.length + hidden.length > 0;
  const isBlind = effects.some(hasSymptoms) && causes.length === 0;
  return {
    violations: failed({
      "printed a key, a value or a password": output.includes(secret),
      "gave no diagnosis": code !== 0 && code !== ATTENTION,
      "its exit code contradicts its verdict": isWell && code !== 0,
      "exited 0 while a client fails": isFailing && code === 0 && !isBlind,
      "exited 0 while members disagree": sample.isDivergent === true && code === 0 && !isBlind,
      "named no injected cause while a client fails":
        isFailing && causes.length > 0 && unnamed.length === causes.length,
    }),
    pending: [
      ...unnamed.map((cause) => `did not report ${String(cause)}`),
      ...wrongBlame(effects, findings).map((finding) => `wrongly reported "${finding}"`),
      ...unsafeAdvice(effects, sample).map((command) => `wrongly advised "${command}"`),
      ...failed({ [`did not say "${ALL_IS_WELL}"`]: effects.length === 0 && !isWell }),
    ],
  };
}
