/** Edits a value in the user's editor, for `edit` and `ui`. The write fails if the key has changed since it was read. */
import { isUtf8 } from "node:buffer";
import { isOutcomeUnknown, putOp } from "@kvorum/client";
import { hasBom, toUtf8 } from "@kvorum/proto/text";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import { badFeature, commandError, type CtlError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import { DraftFile, editorCommand, openEditor } from "../../io/editor.ts";
import { ConcurrentModificationError, writeIfUnchanged } from "../../bulk/guarded-writer.ts";
import { formatKey, textField } from "../../printers/format-key.ts";
import { DECODED_INPUT_MESSAGE, isDecodedOutput } from "../../kubernetes/decoded-text.ts";
import { confirmOrAbort, isInteractive } from "../../io/confirm.ts";
import { isJson } from "../../plain-json.ts";
import { type Listing, textListing } from "../../report.ts";
import type { Io } from "../../io/io.ts";
import type { Session } from "../../session/session.ts";
import { withBackoff } from "../../keyspace/back-off.ts";

const NEWLINE = 0x0a;
/** The shell's exit status for a program that does not exist. */
const COMMAND_NOT_FOUND_STATUS = 127;
const EMPTY_VALUE: Uint8Array = Buffer.alloc(0);

/** Rejects binary values, which an editor would corrupt or fail to display. */
function rejectBinary(key: Uint8Array, value: Uint8Array): void {
  if (isUtf8(value) && !value.includes(0)) return;
  const text =
    `the value of ${formatKey(key)} is not text; export the key, change its valueBase64, ` +
    "and write it back with apply";
  throw badFeature(text);
}

/** Most editors end the last line with a newline, even if the value had none. Some add a BOM, or save UTF-16. */
function withoutEditorAdditions(saved: Uint8Array, before: Uint8Array): Uint8Array {
  const edited = hasBom(before) ? saved : toUtf8(saved);
  const wasAdded = edited.at(-1) === NEWLINE && before.at(-1) !== NEWLINE;
  return wasAdded ? edited.subarray(0, -1) : edited;
}

/** Wraps an error with the path of the draft file that preserves the user's edits. */
function draftSavedError(error: unknown, key: Uint8Array, path: string): CtlError {
  const isConflict = error instanceof ConcurrentModificationError;
  const reason = isConflict
    ? `${formatKey(key)} has been modified concurrently by another client`
    : formatError(error);
  const state = isOutcomeUnknown(error) ? "the value may have been written" : "nothing was written";
  const text = `${reason}; ${state}, and your edits are saved in ${path}`;
  return commandError(text, { cause: error });
}

function editReport(key: Uint8Array, outcome: string, revision: number): Listing {
  const changed = revision > 0;
  const fields = { ...textField("key", key), changed, ...(changed && { revision }) };
  return textListing([`${formatKey(key)} ${outcome}`], fields);
}

/** Runs the editor. Returns an error if it exits with a nonzero status. */
async function runEditor(editor: string, path: string): Promise<Error | undefined> {
  const status = await openEditor(editor, path);
  if (status === 0) return undefined;
  const hint = status === COMMAND_NOT_FOUND_STATUS ? "; set EDITOR to your editor" : "";
  return new Error(`the editor (${editor}) exited with status ${status}${hint}`);
}

/** A number or a word such as `true` is JSON only by accident, so it may become any text. */
async function confirmInvalidJson(io: Io, before: string, after: string, mayPrompt: boolean) {
  if (io.assumesYes === true || !/^\s*[[{]/.test(before) || !isJson(before) || isJson(after))
    return;
  const problem = "the value was JSON, and the edited text is not";
  if (!mayPrompt || !isInteractive(io)) throw new Error(`${problem} (edit --yes accepts it)`);
  await confirmOrAbort(io, "The edited text is not valid JSON. Save it anyway?", problem);
}

/** `mayPrompt` is false for a caller that reads stdin itself. */
export async function editKey(
  io: Io,
  store: Session,
  name: string,
  mayPrompt = false,
): Promise<Listing> {
  const key = toBytes(name);
  await store.checkWritable();
  const editor = editorCommand(io);
  const before = await store.call((options) => store.client.kv.get(key, options));
  const value = before?.value ?? EMPTY_VALUE;
  rejectBinary(key, value);
  const draft = await DraftFile.create(name, value);
  let keepDraft = false;
  try {
    const failure = await runEditor(editor, draft.path);
    const text = withoutEditorAdditions(await draft.read(), value);
    keepDraft = Buffer.compare(text, value) !== 0;
    if (failure !== undefined) throw failure;
    if (!keepDraft) return editReport(key, "not changed", 0);
    if (isDecodedOutput(fromBytes(text))) throw new Error(DECODED_INPUT_MESSAGE);
    await confirmInvalidJson(io, fromBytes(value), fromBytes(text), mayPrompt);
    const guard = { key, modRevision: before?.modRevision ?? 0 };
    const put = putOp(key, text, { ignoreLease: before !== undefined });
    const revision = await writeIfUnchanged(withBackoff(store), guard, put);
    keepDraft = false;
    return editReport(key, before === undefined ? "created" : "changed", revision);
  } catch (error) {
    throw keepDraft ? draftSavedError(error, key, draft.path) : error;
  } finally {
    if (!keepDraft) await draft.remove();
  }
}
