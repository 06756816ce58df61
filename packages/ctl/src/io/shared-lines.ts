/** Lets the parts of a command read stdin in turn, such as the login and a txn, and notices what none of them read. */
import type { Readable } from "node:stream";
import type { Io } from "./io.ts";
import { StdinLines } from "./stdin-lines.ts";

const READERS = new WeakMap<Readable, StdinLines>();

/** A reader buffers more than it returns, so a second one would miss lines. */
export function sharedLines({ stdin }: Io): StdinLines {
  const lines = READERS.get(stdin) ?? new StdinLines(stdin);
  READERS.set(stdin, lines);
  return lines;
}

/**
 * Runs `task`, and calls `onUnread` if stdin has more text by then. It does not wait for EOF, because the writer may
 * keep the pipe open until the command exits. The command must have read from `sharedLines`.
 */
export async function checkingUnread<T>(
  io: Io,
  onUnread: () => void,
  task: () => Promise<T>,
): Promise<T> {
  if (io.stdinIsTerminal) return task();
  const lines = sharedLines(io);
  const scan = { hasText: false, isOver: false };
  const findText = async (): Promise<void> => {
    let line: string | undefined = "";
    while (line?.trim() === "" && !scan.isOver) line = await lines.next();
    scan.hasText = (line ?? (await lines.readLineOrRemainder())).trim() !== "";
  };
  // The command has its input, so a read error does not concern it.
  findText().catch(() => undefined);
  try {
    return await task();
  } finally {
    scan.isOver = true;
    if (scan.hasText) onUnread();
  }
}
