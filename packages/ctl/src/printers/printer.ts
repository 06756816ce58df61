/**
 * The common interface of all output formats. A report is the result of a command, and a printer converts it to text.
 */
import { badFeature, type CtlError } from "../ctl-error.ts";
import type { Report, ReportKind, ReportOf } from "../report.ts";
import type { Output } from "./output.ts";

export const FORMATS = ["fields", "json", "protobuf", "simple", "table"] as const;
export type Format = (typeof FORMATS)[number];

export interface Printer {
  readonly format: Format;
  /** True for the `--output` formats, which can print every kind of report. */
  readonly isStructured?: boolean;
  /** Throws CtlError if the format does not support this kind of report. */
  print(report: Report, output: Output): void;
  /** Called once, after the last report. */
  end?(output: Output): void;
}

/** A format's print function for each kind of report that it supports. */
export type Formatters = {
  readonly [K in ReportKind]?: (report: ReportOf<K>, output: Output) => void;
};

/** Informational reports, which all formats except `simple` omit. */
export const SIMPLE_ONLY: ReadonlySet<ReportKind> = new Set(["leaseLost"]);

export function unsupportedFormatError(format: Format): CtlError {
  return badFeature(`${format} not supported as output format`);
}

export function createPrinter(format: Format, formatters: Formatters): Printer {
  return {
    format,
    print(report, output) {
      const formatter = formatters[report.kind] as
        | ((report: Report, output: Output) => void)
        | undefined;
      if (formatter === undefined) {
        if (SIMPLE_ONLY.has(report.kind)) return;
        throw unsupportedFormatError(format);
      }
      formatter(report, output);
    },
  };
}
