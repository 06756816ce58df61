/** Decides whether a command decodes the objects of Kubernetes, from `--decode` and the output format. */
import { badArguments, badFeature } from "../ctl-error.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Decoder } from "../kubernetes/decoder.ts";
import type { Format } from "../printers/printer.ts";

const DETAIL_FLAGS = ["show-secrets", "show-managed-fields"];
export const DECODE_FLAG_NAMES: readonly string[] = ["decode", ...DETAIL_FLAGS];

export interface DecoderChoice {
  /** The format of the command's printer. */
  readonly format: Format;
  /** True for a view that is meant for people, whose text is decoded unless `--decode=false` is given. */
  readonly isDefault: boolean;
  /** True if `-w json` prints etcdctl's schema, which has no place for an object. */
  readonly hasEtcdctlJson?: boolean;
}

function checkFormat(flags: FlagValues, { format, hasEtcdctlJson }: DecoderChoice): void {
  const output = flags.string("output");
  const isSupported =
    output === ""
      ? format === "simple" || (format === "json" && hasEtcdctlJson !== true)
      : output !== "raw" && output !== "table";
  if (isSupported) return;
  const given = output === "" ? `-w ${format}` : `-o ${output}`;
  const text = `--decode does not support ${given}; use -o yaml, -o json or the default format`;
  throw badFeature(text);
}

/** Resolves to undefined if values are printed as they are stored. */
export async function chooseDecoder(
  flags: FlagValues,
  choice: DecoderChoice,
): Promise<Decoder | undefined> {
  const isEnabled = flags.changed("decode")
    ? flags.bool("decode")
    : choice.isDefault && choice.format === "simple";
  if (!isEnabled) {
    const detail = DETAIL_FLAGS.find((name) => flags.bool(name));
    if (detail !== undefined) throw badArguments(`--${detail} requires --decode`);
    return undefined;
  }
  checkFormat(flags, choice);
  const { loadDecoder } = await import("../kubernetes/decoder.ts");
  return loadDecoder({
    showSecrets: flags.bool("show-secrets"),
    showManagedFields: flags.bool("show-managed-fields"),
  });
}
