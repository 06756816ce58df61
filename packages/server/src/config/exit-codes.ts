/** The exit codes of the daemon, which match etcd's. */
export const ExitCode = {
  success: 0,
  failure: 1,
  usage: 2,
  /** EX_CONFIG of sysexits.h, which etcd does not use. */
  excluded: 78,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/** The source of docs/reference/exit-codes.md. */
export const EXIT_CODE_DESCRIPTIONS: Readonly<Record<ExitCode, string>> = {
  [ExitCode.success]:
    "`--help` or `--version` was printed, or the member stopped because it was removed from the cluster.",
  [ExitCode.failure]:
    "The configuration is invalid, startup or shutdown failed, or the member hit a fatal error. The log has the " +
    "cause. `dev` and `gateway` use this code for all errors.",
  [ExitCode.usage]: "An unknown flag, or a flag value that cannot be parsed.",
  [ExitCode.excluded]:
    "Only under systemd, in place of 1: the member cannot start with its data, because it is fenced or was removed " +
    "before its first start. The unit does not restart it.",
};
