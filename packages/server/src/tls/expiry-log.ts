/**
 * Logs a warning when a certificate is about to expire: at startup, and each time it crosses one of `THRESHOLDS_DAYS`.
 */
import type { Clock, Log } from "../env/env.ts";
import { formatTimestamp } from "../env/timestamp.ts";
import { type CertificateDates, daysLeft, getExpiryMs } from "./certificate-dates.ts";

const THRESHOLDS_DAYS = [0, 1, 7, 14, 30] as const;

export class ExpiryLog {
  readonly #env: { readonly clock: Pick<Clock, "wallMs">; readonly log: Log };
  /**
   * The last threshold logged for each certificate. The key includes the expiry date, so a renewed
   * certificate starts over.
   */
  readonly #logged = new Map<string, number>();

  constructor(env: { readonly clock: Pick<Clock, "wallMs">; readonly log: Log }) {
    this.#env = env;
  }

  check(certificates: readonly CertificateDates[]): void {
    const nowMs = this.#env.clock.wallMs();
    for (const dates of certificates) {
      const endMs = getExpiryMs(dates, nowMs);
      const remainingDays = daysLeft(dates, nowMs);
      const threshold = THRESHOLDS_DAYS.find((days) => remainingDays < days);
      const name = `${dates.use} ${dates.file} ${endMs}`;
      if (threshold === undefined || threshold >= (this.#logged.get(name) ?? Infinity)) continue;
      this.#logged.set(name, threshold);
      this.#logExpiry(dates, { remainingDays, endMs });
    }
  }

  #logExpiry(
    { use, file }: CertificateDates,
    { remainingDays, endMs }: { readonly remainingDays: number; readonly endMs: number },
  ): void {
    const fields = { file, use, "not-after": formatTimestamp(endMs), "days-left": remainingDays };
    const remedy = "replace the file; the member reloads it without a restart";
    if (remainingDays < 0) this.#env.log.error("a certificate has expired", { ...fields, remedy });
    else this.#env.log.warn("a certificate expires soon", { ...fields, remedy });
  }
}
