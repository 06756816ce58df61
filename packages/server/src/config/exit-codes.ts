/** The exit codes of the daemon, which match etcd's. */
export const ExitCode = {
  success: 0,
  failure: 1,
  usage: 2,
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
};
