/** Names that earlier releases exported. */
import {
  type CertificateValidity,
  DETAILS_REQUEST,
  DETAILS_RESPONSE,
  type MemberDetails,
  type RejectedMember,
} from "./member-details.ts";
import { updateInQueue } from "./queue.ts";
import { quorumSize } from "./quorum.ts";
import { toRangeFields, type WithStringBytes } from "./requests/request-input.ts";

/** @deprecated Use `updateInQueue`. */
export const sayInQueue: typeof updateInQueue = updateInQueue;
/** @deprecated Use `quorumSize`. */
export const quorumOf: typeof quorumSize = quorumSize;
/** @deprecated Use `toRangeFields`. */
export const rangeOf: typeof toRangeFields = toRangeFields;
/** @deprecated Use `DETAILS_REQUEST`. */
export const ABOUT_REQUEST: typeof DETAILS_REQUEST = DETAILS_REQUEST;
/** @deprecated Use `DETAILS_RESPONSE`. */
export const ABOUT_RESPONSE: typeof DETAILS_RESPONSE = DETAILS_RESPONSE;
/** @deprecated Use `MemberDetails`. */
export type AboutMember = MemberDetails;
/** @deprecated Use `RejectedMember`. */
export type RefusedMember = RejectedMember;
/** @deprecated Use `CertificateValidity`. */
export type CertificateLeft = CertificateValidity;
/** @deprecated Use `WithStringBytes`. */
export type WithText<T> = WithStringBytes<T>;
