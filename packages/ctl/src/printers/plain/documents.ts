/** Converts each kind of report to plain data. Field names are stable, because programs depend on them. */
import { type Permission, Permission_Type } from "@kvorum/proto";
import type { Report, ReportKind, ReportOf } from "../../report.ts";
import {
  alarmDocument,
  endpointHashDocument,
  healthDocument,
  membersDocument,
  statusDocument,
} from "./cluster-documents.ts";
import { type Document, type Fields, listDocument } from "./document.ts";
import {
  delDocument,
  getDocument,
  putDocument,
  txnDocument,
  watchDocuments,
} from "./key-documents.ts";

const toDocument = (fields: Fields): Document => ({ fields });
const named = (name: string): Fields => ({ name });

const PERMISSION_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(Permission_Type).map(([name, value]) => [value, name.toLowerCase()]),
);

function permission({ permType, key, rangeEnd }: Permission): Fields {
  const type = PERMISSION_NAMES.get(permType) ?? permType;
  return { permission: type, key, rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd };
}

/** A listing supplies its own data. Its first array of objects, if any, becomes the list field. */
function listing({ json }: ReportOf<"listing">): Document {
  const fields = json() as Fields;
  const isObject = (value: unknown): boolean => typeof value === "object" && value !== null;
  const listEntry = Object.entries(fields).find(
    ([, value]) => Array.isArray(value) && value.every(isObject),
  );
  return listEntry === undefined ? { fields } : { fields, listField: listEntry[0] };
}

type Converters = {
  readonly [K in ReportKind]: (report: ReportOf<K>) => Document | readonly Document[];
};

const CONVERTERS: Converters = {
  listing,
  get: getDocument,
  put: ({ response, lease }) => putDocument(response, lease),
  del: ({ response }) => delDocument(response),
  txn: ({ response }) => txnDocument(response),
  watch: ({ response }) => watchDocuments(response),
  leaseGrant: ({ response: { ID, TTL } }) => toDocument({ id: ID, ttl: TTL }),
  leaseRevoke: ({ id, response }) => toDocument({ id, revision: response.header?.revision }),
  leaseKeepAlive: ({ response: { ID, TTL } }) => toDocument({ id: ID, ttl: TTL }),
  leaseTimeToLive: ({ keys, response: { ID, TTL, grantedTTL, keys: attached } }) => {
    // A TTL of -1 means that the lease does not exist.
    const fields = { id: ID, exists: TTL >= 0, ttl: TTL, grantedTtl: grantedTTL };
    return toDocument({ ...fields, keys: keys ? attached.map((key) => ({ key })) : undefined });
  },
  leaseLost: ({ id }) => toDocument({ id, exists: false }),
  leaseList: ({ response }) =>
    listDocument(
      "leases",
      response.leases.map(({ ID }) => ({ id: ID })),
    ),
  memberAdd: membersDocument,
  memberRemove: membersDocument,
  memberUpdate: membersDocument,
  memberPromote: membersDocument,
  memberList: membersDocument,
  endpointHealth: healthDocument,
  endpointStatus: statusDocument,
  endpointHashKv: endpointHashDocument,
  moveLeader: ({ from, to }) => toDocument({ from, to }),
  alarm: alarmDocument,
  downgrade: ({ action, response }) => toDocument({ action, version: response.version }),
  authChange: ({ text, response }) =>
    toDocument({ done: text, revision: response.header?.revision }),
  authStatus: ({ response: { enabled, authRevision } }) => toDocument({ enabled, authRevision }),
  roleGet: ({ role, response }) =>
    listDocument("permissions", response.perm.map(permission), { role }),
  roleList: ({ response }) => listDocument("roles", response.roles.map(named)),
  userGet: ({ name, response }) => toDocument({ name, roles: response.roles }),
  userList: ({ response }) => listDocument("users", response.users.map(named)),
  snapshotStatus: ({ status }) => toDocument({ ...status }),
  hashKv: ({ hash }) => toDocument({ ...hash }),
};

/** Returns one document per response, or one per event for a watch. */
export function toDocuments(report: Report): readonly Document[] {
  const convert = CONVERTERS[report.kind] as (report: Report) => Document | readonly Document[];
  const result = convert(report);
  return Array.isArray(result) ? (result as readonly Document[]) : [result as Document];
}
