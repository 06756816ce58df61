/** Wraps a command's stdout and stderr so that all text passes through `escapeLine`. */
import { escapeLine, render } from "./escape.ts";
import type { Host } from "./host.ts";

export interface EscapePolicy {
  /**
   * False for etcdctl-compatible commands, whose output is escaped only on a terminal. Pipes get etcdctl's
   * exact bytes.
   */
  escapesInPipes: boolean;
}

/** A string is treated as one line, with an optional trailing newline. Use `multiline` for multi-line text. */
function finalize(text: string, isEscaped: boolean): string {
  if (!isEscaped) return render(text);
  const end = text.endsWith("\n") ? "\n" : "";
  // The trailing newline may belong to a `LINE_BREAK` marker, so it is restored before rendering.
  return render(escapeLine(end === "" ? text : text.slice(0, -1)) + end);
}

/** Byte arrays pass through unchanged: they are values, exports, or reports that `Output` has already escaped. */
export function escapingHost(host: Host, policy: Readonly<EscapePolicy>): Host {
  const out: Host["out"] = (data) => {
    if (typeof data !== "string") return host.out(data);
    host.out(finalize(data, policy.escapesInPipes || host.columns !== undefined));
  };
  const err: Host["err"] = (text) =>
    host.err(finalize(text, policy.escapesInPipes || host.stderrIsTTY));
  // Copy property descriptors, because a spread would invoke the `stdin` getter and open the stream.
  return Object.create(Object.getPrototypeOf(host) as object, {
    ...Object.getOwnPropertyDescriptors(host),
    ...Object.getOwnPropertyDescriptors({ out, err }),
  }) as Host;
}
