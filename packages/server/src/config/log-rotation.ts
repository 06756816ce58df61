/** Parses `--log-rotation-config-json`, with the keys and error texts of etcd and lumberjack. */
import { ValueError } from "../base/lib/value-error.ts";

const MEBIBYTE = 1024 * 1024;
const SIZE_MIB_DEFAULT = 100;
const DAY_MS = 86_400_000;
const NON_FILE_OUTPUTS = ["default", "stderr", "stdout", "systemd/journal"];
const NO_FILE_ERROR =
  "--log-outputs requires a single file path when --log-rotate-config-json is defined";

/** Controls when a log file is rotated and how many old files are retained. */
export interface LogRotation {
  /** A file is rotated before it would exceed this size. */
  readonly bytesMax: number;
  /** Rotated files older than this are deleted. Infinity disables the limit. */
  readonly ageMsMax: number;
  /** Rotated files beyond this count are deleted, oldest first. Infinity disables the limit. */
  readonly backupsMax: number;
  /** Rotated files are named in local time instead of UTC. */
  readonly usesLocalTime: boolean;
  readonly compress: boolean;
}

const UNSET = { maxsize: 0, maxage: 0, maxbackups: 0, localtime: false, compress: false };
type RotationJson = typeof UNSET;

/** `outputs` must contain exactly one file, optionally with standard streams. Throws `ValueError`. */
export function parseLogRotation(text: string, outputs: readonly string[]): LogRotation {
  const files = outputs.filter((output) => !NON_FILE_OUTPUTS.includes(output));
  if (files.length > 1 || (files.length === 0 && outputs.length === 1)) {
    throw new ValueError(NO_FILE_ERROR);
  }
  const { maxsize, maxage, maxbackups, localtime, compress } = readRotation(text);
  return {
    bytesMax: (maxsize || SIZE_MIB_DEFAULT) * MEBIBYTE,
    ageMsMax: (maxage || Infinity) * DAY_MS,
    backupsMax: maxbackups || Infinity,
    usesLocalTime: localtime,
    compress,
  };
}

/** As in Go, keys are case-insensitive, unknown keys are ignored, and `null` keeps the default. */
function readRotation(text: string): RotationJson {
  const settings = { ...UNSET };
  const parsed = parseJson(text);
  if (parsed === null) return settings;
  if (typeof parsed !== "object" || Array.isArray(parsed)) {
    throw typeMismatchError(parsed, "value of type embed.logRotationConfig");
  }
  for (const [key, value] of Object.entries(parsed)) {
    const name = key.toLowerCase();
    if (value === null || !Object.hasOwn(settings, name)) continue;
    Object.assign(settings, { [name]: validateField(name as keyof RotationJson, value) });
  }
  return settings;
}

function validateField(name: keyof RotationJson, value: unknown): unknown {
  const isBoolean = name === "localtime" || name === "compress";
  if (isBoolean ? typeof value !== "boolean" : !Number.isSafeInteger(value)) {
    const field = `struct field logRotationConfig.Logger.${name} of type`;
    if (isBoolean) throw typeMismatchError(value, `${field} bool`);
    throw typeMismatchError(value, `${field} int`, typeof value === "number" ? ` ${value}` : "");
  }
  // Go's lumberjack library accepts a negative size and then writes nothing at all.
  if (Number(value) < 0) throw new ValueError(`invalid log rotation config: ${name} is negative`);
  return value;
}

function typeMismatchError(value: unknown, target: string, detail = ""): ValueError {
  const kind = Array.isArray(value) ? "array" : typeof value;
  const type = kind === "boolean" ? "bool" : kind;
  return new ValueError(
    `invalid log rotation config: json: cannot unmarshal ${type}${detail} into Go ${target}`,
  );
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const { message } = error as Error;
    // Newer Node.js releases append the line and column.
    const reason = message.replace(/ \(line \d+ column \d+\)$/, "");
    const isTruncated = reason.startsWith("Unexpected end") || reason.endsWith(` ${text.length}`);
    const detail = isTruncated ? "unexpected end of JSON input" : reason;
    throw new ValueError(`improperly formatted log rotation config: ${detail}`);
  }
}
