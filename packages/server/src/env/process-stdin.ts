/** Opens the standard input on the first call. */
export const getProcessStdin = (): NodeJS.ReadStream => process.stdin;
