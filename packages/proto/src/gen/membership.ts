// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Changes of cluster-wide settings, which are replicated through the log.
import type { MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";

/** The attributes that a member publishes about itself once it runs. */
export interface Attributes {
  name: string;
  clientUrls: string[];
}

export const Attributes: MessageType<Attributes> = {
  typeName: "membershippb.Attributes",
  create: createAttributes,
  write: writeAttributes,
  read: readAttributes,
  encode: (message) => encodeWith(message, writeAttributes),
  decode: (bytes) => decodeWith(bytes, readAttributes),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "client_urls", localName: "clientUrls", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyAttributes(): Attributes {
  return {
    name: "",
    clientUrls: [],
  };
}

function createAttributes(init?: Partial<Attributes>): Attributes {
  if (init === undefined) {
    return emptyAttributes();
  }
  return {
    name: init.name ?? "",
    clientUrls: init.clientUrls ?? [],
  };
}

function writeAttributes(m: Attributes, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.string(m.name);
  }
  for (let i = 0; i < m.clientUrls.length; i++) {
    const value = m.clientUrls[i] as string;
    w.byte(18);
    w.string(value);
  }
}

function readAttributes(r: BinaryReader, end: number, target?: Attributes): Attributes {
  const m = target ?? emptyAttributes();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.string();
        break;
      case 18:
        m.clientUrls.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ClusterVersionSetRequest {
  ver: string;
}

export const ClusterVersionSetRequest: MessageType<ClusterVersionSetRequest> = {
  typeName: "membershippb.ClusterVersionSetRequest",
  create: createClusterVersionSetRequest,
  write: writeClusterVersionSetRequest,
  read: readClusterVersionSetRequest,
  encode: (message) => encodeWith(message, writeClusterVersionSetRequest),
  decode: (bytes) => decodeWith(bytes, readClusterVersionSetRequest),
  fields: () => [
    { name: "ver", localName: "ver", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyClusterVersionSetRequest(): ClusterVersionSetRequest {
  return {
    ver: "",
  };
}

function createClusterVersionSetRequest(init?: Partial<ClusterVersionSetRequest>): ClusterVersionSetRequest {
  if (init === undefined) {
    return emptyClusterVersionSetRequest();
  }
  return {
    ver: init.ver ?? "",
  };
}

function writeClusterVersionSetRequest(m: ClusterVersionSetRequest, w: BinaryWriter): void {
  if (m.ver.length !== 0) {
    w.byte(10);
    w.string(m.ver);
  }
}

function readClusterVersionSetRequest(r: BinaryReader, end: number, target?: ClusterVersionSetRequest): ClusterVersionSetRequest {
  const m = target ?? emptyClusterVersionSetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.ver = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ClusterMemberAttrSetRequest {
  memberID: bigint;
  /** Unset if the request only publishes the release and the capabilities. */
  memberAttributes: Attributes | undefined;
  /** Not in etcd: the release of Kvorum that the member runs. Release 0.1.0 neither reads nor sets it. */
  release: string;
  /** Not in etcd, and unknown before release 0.4.0. */
  capabilities: string[];
  /** Set by a member that does not know the hash of the log. All members restart the hash with this entry. */
  restartsLogHash: boolean;
  /**
   * Ends a migration from etcd, if these are the cluster's members. It is no request of its own, because an etcd member
   * that was added just before must be able to apply the entry.
   */
  finalizedMembers: bigint[];
  /** Set by a member that has no epoch of write IDs. All members start one with this entry. Unknown before release 0.7.0. */
  startsWriteEpoch: boolean;
}

export const ClusterMemberAttrSetRequest: MessageType<ClusterMemberAttrSetRequest> = {
  typeName: "membershippb.ClusterMemberAttrSetRequest",
  create: createClusterMemberAttrSetRequest,
  write: writeClusterMemberAttrSetRequest,
  read: readClusterMemberAttrSetRequest,
  encode: (message) => encodeWith(message, writeClusterMemberAttrSetRequest),
  decode: (bytes) => decodeWith(bytes, readClusterMemberAttrSetRequest),
  fields: () => [
    { name: "member_ID", localName: "memberID", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "member_attributes", localName: "memberAttributes", number: 2, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Attributes as MessageType<unknown>, enumType: undefined },
    { name: "release", localName: "release", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "capabilities", localName: "capabilities", number: 4, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "restarts_log_hash", localName: "restartsLogHash", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "finalized_members", localName: "finalizedMembers", number: 6, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "starts_write_epoch", localName: "startsWriteEpoch", number: 7, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyClusterMemberAttrSetRequest(): ClusterMemberAttrSetRequest {
  return {
    memberID: 0n,
    memberAttributes: undefined,
    release: "",
    capabilities: [],
    restartsLogHash: false,
    finalizedMembers: [],
    startsWriteEpoch: false,
  };
}

function createClusterMemberAttrSetRequest(init?: Partial<ClusterMemberAttrSetRequest>): ClusterMemberAttrSetRequest {
  if (init === undefined) {
    return emptyClusterMemberAttrSetRequest();
  }
  return {
    memberID: init.memberID ?? 0n,
    memberAttributes: init.memberAttributes,
    release: init.release ?? "",
    capabilities: init.capabilities ?? [],
    restartsLogHash: init.restartsLogHash ?? false,
    finalizedMembers: init.finalizedMembers ?? [],
    startsWriteEpoch: init.startsWriteEpoch ?? false,
  };
}

function writeClusterMemberAttrSetRequest(m: ClusterMemberAttrSetRequest, w: BinaryWriter): void {
  if (m.memberID !== 0n) {
    w.byte(8);
    w.bigint(m.memberID);
  }
  if (m.memberAttributes !== undefined) {
    w.byte(18);
    const mark = w.fork(m.memberAttributes.clientUrls.length * 32 + 24);
    writeAttributes(m.memberAttributes, w);
    w.join(mark);
  }
  if (m.release.length !== 0) {
    w.byte(26);
    w.string(m.release);
  }
  for (let i = 0; i < m.capabilities.length; i++) {
    const value = m.capabilities[i] as string;
    w.byte(34);
    w.string(value);
  }
  if (m.restartsLogHash) {
    w.byte(40);
    w.bool(m.restartsLogHash);
  }
  if (m.finalizedMembers.length !== 0) {
    w.byte(50);
    const mark = w.fork(m.finalizedMembers.length);
    for (const value of m.finalizedMembers) {
      w.bigint(value);
    }
    w.join(mark);
  }
  if (m.startsWriteEpoch) {
    w.byte(56);
    w.bool(m.startsWriteEpoch);
  }
}

function readClusterMemberAttrSetRequest(r: BinaryReader, end: number, target?: ClusterMemberAttrSetRequest): ClusterMemberAttrSetRequest {
  const m = target ?? emptyClusterMemberAttrSetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.memberID = r.uint64();
        break;
      case 18:
        m.memberAttributes = readAttributes(r, r.enter(), m.memberAttributes);
        r.leave();
        break;
      case 26:
        m.release = r.string();
        break;
      case 34:
        m.capabilities.push(r.string());
        break;
      case 40:
        m.restartsLogHash = r.bool();
        break;
      case 48:
        m.finalizedMembers.push(r.uint64());
        break;
      case 50: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.finalizedMembers.push(r.uint64());
        }
        r.expectEnd(last);
        break;
      }
      case 56:
        m.startsWriteEpoch = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface DowngradeInfoSetRequest {
  enabled: boolean;
  ver: string;
}

export const DowngradeInfoSetRequest: MessageType<DowngradeInfoSetRequest> = {
  typeName: "membershippb.DowngradeInfoSetRequest",
  create: createDowngradeInfoSetRequest,
  write: writeDowngradeInfoSetRequest,
  read: readDowngradeInfoSetRequest,
  encode: (message) => encodeWith(message, writeDowngradeInfoSetRequest),
  decode: (bytes) => decodeWith(bytes, readDowngradeInfoSetRequest),
  fields: () => [
    { name: "enabled", localName: "enabled", number: 1, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "ver", localName: "ver", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyDowngradeInfoSetRequest(): DowngradeInfoSetRequest {
  return {
    enabled: false,
    ver: "",
  };
}

function createDowngradeInfoSetRequest(init?: Partial<DowngradeInfoSetRequest>): DowngradeInfoSetRequest {
  if (init === undefined) {
    return emptyDowngradeInfoSetRequest();
  }
  return {
    enabled: init.enabled ?? false,
    ver: init.ver ?? "",
  };
}

function writeDowngradeInfoSetRequest(m: DowngradeInfoSetRequest, w: BinaryWriter): void {
  if (m.enabled) {
    w.byte(8);
    w.bool(m.enabled);
  }
  if (m.ver.length !== 0) {
    w.byte(18);
    w.string(m.ver);
  }
}

function readDowngradeInfoSetRequest(r: BinaryReader, end: number, target?: DowngradeInfoSetRequest): DowngradeInfoSetRequest {
  const m = target ?? emptyDowngradeInfoSetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.enabled = r.bool();
        break;
      case 18:
        m.ver = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}
