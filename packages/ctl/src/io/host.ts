/** The interface through which programs ran the CLI before 0.3.0. */
import type { Io } from "./io.ts";
import { colored, type Style, unstyled } from "./style.ts";

/** @deprecated Use `Io`. */
export interface Host extends Omit<Io, "stderrIsTTY" | "loadStyle" | "ignoreClosedPipes"> {
  readonly stderrHasAudience: boolean;
  styleOf(output: "stdout" | "stderr"): Promise<Style>;
}

export function fromHost(host: Host): Io {
  return {
    args: host.args,
    env: host.env,
    // Reading the property may open the stream.
    get stdin() {
      return host.stdin;
    },
    stdinIsTerminal: host.stdinIsTerminal,
    stdoutIsTerminal: host.stdoutIsTerminal,
    get columns() {
      return host.columns;
    },
    stderrIsTTY: host.stderrHasAudience,
    out: (data) => host.out(data),
    err: (text) => host.err(text),
    flush: () => host.flush(),
    // The host's own escape sequences would be escaped like any other control characters in the output.
    loadStyle: async (output) =>
      (await host.styleOf(output)).bad("x") === "x" ? unstyled : colored,
  };
}
