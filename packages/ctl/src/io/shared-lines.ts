/** Lets the parts of a command read stdin in turn, such as the login and a txn, and notices what none of them read. */
import type { Readable } from "node:stream";
import type { Io } from "./io.ts";
import { timeLimit } from "./pause.ts";
import { StdinLines } from "./stdin-lines.ts";

const READERS = new WeakMap<Readable, StdinLines>();

/** A reader buffers more than it returns, so a second one would miss lines. */
export function sharedLines({ stdin }: Io): StdinLines {
  return READERS.getOrInsertComputed(stdin, () => new StdinLines(stdin));
}

/** A writer may keep the pipe open until the command exits, so the wait for EOF has a limit. */
const UNREAD_WAIT_MS = 500;

/** Resolves to the next line of stdin that has text, if any. The command must have read from `sharedLines`. */
export async function findUnread(io: Io): Promise<string | undefined> {
  if (io.stdinIsTerminal) return undefined;
  const lines = sharedLines(io);
  const scan = { isOver: false };
  const findText = async (): Promise<string | undefined> => {
    let line: string | undefined = "";
    while (line?.trim() === "" && !scan.isOver) line = await lines.next();
    return (line ?? (await lines.readLineOrRemainder())).trim() || undefined;
  };
  try {
    // The command has its input, so a read error does not concern it.
    const found = findText().catch(() => undefined);
    return await Promise.race([found, timeLimit(UNREAD_WAIT_MS)]);
  } finally {
    scan.isOver = true;
  }
}
