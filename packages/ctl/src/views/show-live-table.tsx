import { render } from "ink";
import { LiveTable, type LiveTableProps } from "../ui/live/live-table.tsx";

const COLUMNS_DEFAULT = 80;
const LINES_DEFAULT = 24;

/**
 * Assumes a size for a terminal that reports none, because ink would draw nothing. Pseudo-terminals that
 * programs create often have no size.
 */
function assumeSize(): void {
  if (process.stdout.columns === 0) process.stdout.columns = COLUMNS_DEFAULT;
  if (process.stdout.rows === 0) process.stdout.rows = LINES_DEFAULT;
}

/** Shows the table until the user quits or the responses end. Rejects with the error that ended them. */
export async function showLiveTable(props: Omit<LiveTableProps, "onEnd">): Promise<void> {
  let failure: { readonly error: unknown } | undefined;
  const onEnd = (error: unknown): void => {
    if (error !== undefined) failure ??= { error };
    app.unmount();
  };
  assumeSize();
  const app = render(<LiveTable {...props} onEnd={onEnd} />);
  await app.waitUntilExit();
  if (failure !== undefined) throw failure.error;
}
