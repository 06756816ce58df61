import { ResponseHeader, setRestorePoint } from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";

export interface WithHeader {
  header: ResponseHeader | undefined;
}

/** Completes response headers with the fields that depend on this member. */
export class ResponseHeaders {
  readonly #member: MemberInterface;

  constructor(member: MemberInterface) {
    this.#member = member;
  }

  /** Fills in the header, creating it if missing. A revision of 0 is replaced with the current revision. */
  readonly complete = <Response extends WithHeader>(response: Response): Response => {
    const header = (response.header ??= ResponseHeader.create());
    if (header.revision === 0) header.revision = this.#member.currentRevision;
    this.#fill(header);
    return response;
  };

  /** Fills in the header if there is one, leaving its revision unchanged. */
  completeExisting<Response extends WithHeader>(response: Response): Response {
    if (response.header !== undefined) this.#fill(response.header);
    return response;
  }

  /** Creates a header. Cluster service responses pass revision 0. */
  create(revision: number): ResponseHeader {
    const header = ResponseHeader.create({ revision });
    this.#fill(header);
    return header;
  }

  #fill(header: ResponseHeader): void {
    const { clusterId, memberId, raftTerm, restorePoint } = this.#member.headerFields();
    header.clusterId = clusterId;
    header.memberId = memberId;
    header.raftTerm = raftTerm;
    setRestorePoint(header, restorePoint);
  }
}
