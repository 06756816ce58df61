import type { UnreachableReason } from "../diagnostics/errors.ts";

/** The reason why an endpoint cannot be used. */
export interface Finding {
  readonly reason: UnreachableReason;
  readonly text: string;
  /** True when the fault may pass by itself, so that waiting helps. Default: false. */
  readonly mayPass?: boolean;
}
