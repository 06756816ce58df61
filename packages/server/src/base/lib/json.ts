/** Returns undefined if the text is not JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export const isString = (value: unknown): value is string => typeof value === "string";

export const isStrings = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every(isString);

/** Reports whether the value is a member or cluster ID in hexadecimal. */
export const isId = (value: unknown): boolean => isString(value) && /^[0-9a-f]{1,16}$/.test(value);
