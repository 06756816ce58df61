/** Formats file system errors with Go's wording, as etcd's tools print them. */
import { ioError } from "../ctl-error.ts";

const ERRNO_MESSAGES: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EEXIST: "file exists",
  EISDIR: "is a directory",
  ELOOP: "too many levels of symbolic links",
  EMFILE: "too many open files",
  ENOENT: "no such file or directory",
  ENOSPC: "no space left on device",
  ENOTDIR: "not a directory",
  EPERM: "operation not permitted",
  EPIPE: "broken pipe",
  EROFS: "read-only file system",
};

/** Formats an error such as "open /x: no such file or directory". */
export function formatOsError(operation: string, error: unknown, path: string): string {
  const { code, message, name } = error as NodeJS.ErrnoException;
  // This error names the file and the remedy. Importing its class would slow every command's start.
  if (name === "DiskSpaceError") return message;
  return `${operation} ${path}: ${ERRNO_MESSAGES[code ?? ""] ?? message}`;
}

/** Runs a file operation and converts its failure to a CtlError. */
export async function withOsError<T>(
  operation: string,
  path: string,
  work: () => T | Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw ioError(formatOsError(operation, error, path), { cause: error });
  }
}
