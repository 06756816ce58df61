import {
  AddSignerResponse,
  type CertificateIssueRequest,
  CertificateIssueResponse,
  Certificates,
  EtcdError,
  GrpcCode,
  type RotateCaRequest,
  type RotateCaResponse,
  type TrustResponse,
} from "@kvorum/proto";
import type { MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { unaryWithHeader } from "../api/caller-scope.ts";

/** The certificate operations that the daemon provides. */
export interface CertificateOperations {
  issue(request: CertificateIssueRequest): Promise<Omit<CertificateIssueResponse, "header">>;
  /** Resolves to false if the member was already a signer. */
  addSigner(memberId: bigint): Promise<boolean>;
  rotateCa(request: RotateCaRequest): Promise<RotateCaResponse>;
  trust(): Promise<TrustResponse>;
}

/** The `kvorumpb.Certificates` service, a Kvorum extension. `operations` is undefined if the member has no certificate. */
export function certificateMethods(
  member: MemberInterface,
  operations: CertificateOperations | undefined,
): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  const authorize = (scoped: MemberInterface): CertificateOperations => {
    scoped.checkRoot();
    if (operations !== undefined) return operations;
    const reason =
      "this member has no certificate from a CA: create a cluster with TLS with kvorum init";
    throw new EtcdError(GrpcCode.FailedPrecondition, reason);
  };
  // A partitioned member must not act on outdated permissions or an outdated member list.
  const authorizeChange = async (scoped: MemberInterface): Promise<CertificateOperations> => {
    authorize(scoped);
    await scoped.memberList(true);
    return authorize(scoped);
  };
  return [
    handle(Certificates.issue, async (scoped, request) =>
      CertificateIssueResponse.create(await (await authorizeChange(scoped)).issue(request)),
    ),
    handle(Certificates.addSigner, async (scoped, { memberId }) =>
      AddSignerResponse.create({
        changed: await (await authorizeChange(scoped)).addSigner(memberId),
      }),
    ),
    handle(Certificates.rotateCa, async (scoped, request) =>
      (await authorizeChange(scoped)).rotateCa(request),
    ),
    handle(Certificates.trust, (scoped) => authorize(scoped).trust()),
  ];
}
