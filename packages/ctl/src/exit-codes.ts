/** etcdctl's exit codes. Scripts use them to distinguish failures. */
export const ExitCode = {
  success: 0,
  error: 1,
  badConnection: 2,
  /** Invalid input to a transaction or an interactive watch. */
  invalidInput: 3,
  /** A known flag with a value that is not supported. */
  badFeature: 4,
  interrupted: 5,
  io: 6,
  /** `status` and `doctor` found something that needs attention. etcdctl has no such status. */
  attention: 7,
  badArgs: 128,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];
