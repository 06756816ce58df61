/** Request inputs: the protocol's fields, all optional, with strings allowed for bytes. */
import {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  type WatchCreateRequest,
} from "../gen/rpc.ts";
import { type Bytes, toBytes } from "./bytes.ts";

export type WithStringBytes<T> = {
  readonly [Field in keyof T]?: T[Field] extends Uint8Array ? Bytes : T[Field];
};

export type RangeInput = WithStringBytes<RangeRequest>;
export type PutInput = WithStringBytes<PutRequest>;
export type DeleteRangeInput = WithStringBytes<DeleteRangeRequest>;
export type WatchInput = WithStringBytes<Omit<WatchCreateRequest, "watchId">>;

export function toRangeRequest(input: RangeInput): RangeRequest {
  return RangeRequest.create({ ...input, ...toRangeFields(input) });
}

export function toPutRequest(input: PutInput): PutRequest {
  const { key = "", value = "" } = input;
  return PutRequest.create({ ...input, key: toBytes(key), value: toBytes(value) });
}

export function toDeleteRangeRequest(input: DeleteRangeInput): DeleteRangeRequest {
  return DeleteRangeRequest.create({ ...input, ...toRangeFields(input) });
}

export function toRangeFields(input: { readonly key?: Bytes; readonly rangeEnd?: Bytes }): {
  key: Uint8Array;
  rangeEnd: Uint8Array;
} {
  return { key: toBytes(input.key ?? ""), rangeEnd: toBytes(input.rangeEnd ?? "") };
}
