/** The errors of the etcd v2 API: a code, its message, and a cause that identifies the subject of the request. */

const MESSAGES = {
  100: "Key not found",
  101: "Compare failed",
  102: "Not a file",
  104: "Not a directory",
  105: "Key already exists",
  107: "Root is read only",
  108: "Directory not empty",
  110: "The request requires user authentication",
  201: "PrevValue is Required in POST form",
  202: "The given TTL in POST form is not a number",
  203: "The given index in POST form is not a number",
  209: "Invalid field",
  210: "Invalid POST form",
  211: "Value provided on refresh",
  212: "A TTL must be provided on refresh",
  300: "Raft Internal Error",
  301: "During Leader Election",
  400: "watcher is cleared due to etcd recovery",
  401: "The event in requested index is outdated and cleared",
} as const;

const STATUSES: Readonly<Partial<Record<TreeErrorCode, number>>> = {
  100: 404,
  101: 412,
  102: 403,
  105: 412,
  108: 403,
  110: 401,
  300: 500,
  301: 500,
};

export type TreeErrorCode = keyof typeof MESSAGES;

export class TreeError extends Error {
  override readonly name = "TreeError";
  readonly code: TreeErrorCode;
  /** The path or field that the error refers to; `cause` in JSON. */
  readonly subject: string;
  /** The store revision when the request failed; 0 if the store was not queried. */
  readonly index: number;
  readonly status: number;

  constructor(code: TreeErrorCode, subject: string, index = 0, status?: number) {
    super(`${MESSAGES[code]} (${subject})`);
    this.code = code;
    this.subject = subject;
    this.index = index;
    this.status = status ?? STATUSES[code] ?? 400;
  }

  toJSON(): object {
    const { code, subject, index } = this;
    const cause = subject === "" ? {} : { cause: subject };
    return { errorCode: code, message: MESSAGES[code], ...cause, index };
  }
}
