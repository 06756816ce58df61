/** Generates random etcd v2 API requests over a small set of paths. */
import { Random } from "../random.ts";

/** A reference to an index, because each server numbers its indexes differently. */
export interface IndexReference {
  /**
   * The server's index after the step with this number, or after the nearest earlier step if shrinking removed that
   * step.
   */
  readonly $after: number;
  /** Added to the index. */
  readonly plus: number;
}

export type Parameter = string | IndexReference;
export type Parameters = Readonly<Record<string, Parameter>>;

export interface Call {
  readonly method: string;
  /** Relative to the run's directory under `/v2/keys`. */
  readonly path: string;
  readonly query: Parameters;
  /** Sent as a form; undefined for a request without a body. */
  readonly form?: Parameters | undefined;
}

type Action =
  | { readonly do: "call"; readonly call: Call }
  /** Watches for an event, which may already exist or be caused by a later step. */
  | { readonly do: "wait"; readonly call: Call }
  /** Creates a node with a one-second TTL and waits until it expires. */
  | { readonly do: "expire"; readonly path: string };

/** A step keeps its number when shrinking removes other steps. */
export type Step = Action & { readonly number: number };

export interface Sequence {
  readonly seed: number;
  readonly steps: readonly Step[];
}

const PATHS = [
  "/a",
  "/b",
  "/dir",
  "/dir/a",
  "/dir/b",
  "/dir/_hidden",
  "/dir/sub",
  "/dir/sub/a",
  "/a/below",
  "/Übung/1 %",
] as const;
/** No value is numeric, so any number in an error message is an index. */
const VALUES = ["one", "two", "a b&c=d", "grüße\n", "", "x".repeat(40)] as const;
/** In seconds. Long enough that nothing expires while later sequences run on the same servers. */
const TTLS = ["10000", "20000", "100000"] as const;
const REFRESH_SECONDS = 200_000;
const DIRECTORY_SECONDS = 50_000_000;
const WAITS_MAX = 8;

/** Parameters that are invalid in any request. */
const INVALID: readonly Parameters[] = [
  { ttl: "soon" },
  { ttl: "-1" },
  { prevIndex: "x" },
  { waitIndex: "-5" },
  { recursive: "maybe" },
  { sorted: "2" },
  { dir: "yes" },
  { quorum: "?" },
  { stream: "?" },
  { wait: "true" },
  { prevValue: "" },
  { prevExist: "perhaps" },
  { noValueOnSuccess: "no!" },
  { refresh: "true" },
  { refresh: "true", value: "x", ttl: "100" },
];

class Generator {
  readonly #random: Random;
  #steps = 0;
  #waits = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  step(): Step {
    this.#steps++;
    return { ...this.#action(), number: this.#steps };
  }

  #action(): Action {
    const random = this.#random;
    const path = random.pick(PATHS);
    return random.weighted<() => Action>([
      [10, () => this.#write("PUT", path, { value: random.pick(VALUES) })],
      [5, () => this.#write("PUT", path, { value: random.pick(VALUES), ...this.#condition() })],
      [
        3,
        () =>
          this.#write("PUT", path, { dir: "true", ...this.#prevExist(), ...this.#directoryTtl() }),
      ],
      [3, () => this.#write("PUT", path, { value: random.pick(VALUES), ttl: random.pick(TTLS) })],
      [2, () => this.#refresh(path)],
      [3, () => this.#write("POST", path, { value: random.pick(VALUES), ...this.#ttl() })],
      [1, () => this.#write("POST", path, { dir: "true" })],
      [3, () => this.#call("DELETE", path, {})],
      [2, () => this.#call("DELETE", path, { dir: "true" })],
      [2, () => this.#call("DELETE", path, { recursive: "true" })],
      [3, () => this.#call("DELETE", path, this.#comparison())],
      [10, () => this.#get(random.chance(0.2) ? "/" : path)],
      [4, () => this.#wait(random.chance(0.2) ? "/" : path)],
      [2, () => this.#invalid(path)],
      [0.1, () => ({ do: "expire", path: `${path}/gone` })],
    ])();
  }

  #call(method: string, path: string, query: Parameters): Action {
    return { do: "call", call: { method, path, query } };
  }

  /** Client libraries send write parameters as a form, while curl users often put them in the URL. */
  #write(method: string, path: string, parameters: Parameters): Action {
    if (this.#random.chance(0.3)) return this.#call(method, path, parameters);
    return { do: "call", call: { method, path, query: {}, form: parameters } };
  }

  #get(path: string): Action {
    const query: Record<string, string> = {};
    for (const name of ["recursive", "sorted", "quorum"]) {
      if (this.#random.chance(0.4)) query[name] = this.#random.pick(["true", "true", "false", "1"]);
    }
    const method = this.#random.chance(0.05) ? "HEAD" : "GET";
    return this.#call(method, path, query);
  }

  /** Uses a distinct TTL for each refresh, because Kvorum does not advance the index if the TTL is unchanged. */
  #refresh(path: string): Action {
    const ttl = String(REFRESH_SECONDS + this.#steps * 100);
    const parameters = { refresh: "true", ttl, prevExist: "true" };
    return this.#write("PUT", path, parameters);
  }

  #wait(path: string): Action {
    if (++this.#waits > WAITS_MAX) return this.#get(path);
    const query: Record<string, Parameter> = { wait: "true" };
    if (this.#random.chance(0.6)) query["recursive"] = "true";
    if (this.#random.chance(0.7)) query["waitIndex"] = this.#index(1);
    return { do: "wait", call: { method: "GET", path, query } };
  }

  #invalid(path: string): Action {
    const invalid = this.#random.pick(INVALID);
    if (this.#random.chance(0.1)) return this.#call("PATCH", path, {});
    // A GET with `wait` is valid and would block.
    return this.#call(
      invalid["wait"] === undefined && this.#random.chance(0.4) ? "GET" : "PUT",
      path,
      invalid,
    );
  }

  #ttl(): Parameters {
    return this.#random.chance(0.3) ? { ttl: this.#random.pick(TTLS) } : {};
  }

  /**
   * Uses a TTL longer than that of any child node, because Kvorum does not report a node's own TTL if the node would
   * outlive its directory.
   */
  #directoryTtl(): Parameters {
    const ttl = String(DIRECTORY_SECONDS - this.#steps * 100);
    return this.#random.chance(0.3) ? { ttl } : {};
  }

  #prevExist(): Parameters {
    return this.#random.chance(0.5) ? { prevExist: this.#random.pick(["true", "false"]) } : {};
  }

  #condition(): Parameters {
    const noValue: Parameters = this.#random.chance(0.1) ? { noValueOnSuccess: "true" } : {};
    const isExistence = this.#random.chance(0.5);
    return { ...noValue, ...(isExistence ? this.#prevExist() : this.#comparison()) };
  }

  #comparison(): Parameters {
    const prevValue = this.#random.pick(VALUES);
    const prevIndex = this.#index(0);
    return this.#random.pick<Parameters>([{ prevValue }, { prevIndex }, { prevValue, prevIndex }]);
  }

  /** Returns an index reference, usually a recent one so that it may match the node's current index. */
  #index(plus: number): IndexReference {
    const stepsBack = this.#random.below(this.#random.chance(0.7) ? 5 : this.#steps);
    return { $after: Math.max(0, this.#steps - 1 - stepsBack), plus };
  }
}

export function generateSequence(seed: number, length: number): Sequence {
  const generator = new Generator(new Random(seed));
  return { seed, steps: Array.from({ length }, () => generator.step()) };
}

/** Formats a step like a curl command line. */
export function formatStep(step: Step): string {
  const name = String(step.number).padStart(4);
  if (step.do === "expire") return `${name}  expire ${step.path}`;
  const { method, path, query, form } = step.call;
  const formatParameters = (parameters: Parameters): string =>
    Object.entries(parameters)
      .map(([name, value]) => `${name}=${typeof value === "string" ? value : formatIndex(value)}`)
      .join("&");
  const body = form === undefined ? "" : ` -d ${JSON.stringify(formatParameters(form))}`;
  return `${name}  ${method} ${path}?${formatParameters(query)}${body}`;
}

function formatIndex({ $after, plus }: IndexReference): string {
  return `<index after step ${$after}>${plus === 0 ? "" : `+${plus}`}`;
}
