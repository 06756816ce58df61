import { AddSignerResponse, CertificateIssueResponse, Certificates } from "@kvorum/proto";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { MethodRegistration } from "../../transport/rpc/service.ts";
import { unaryWithHeader } from "../../api/caller-scope.ts";
import type { Pki } from "./pki.ts";

/** The `kvorumpb.Certificates` service. `pki` is undefined if the member has no certificate. */
export function certificateMethods(
  member: MemberInterface,
  pki: Pki | undefined,
): MethodRegistration[] {
  const handle = unaryWithHeader(member);
  const authorize = (scoped: MemberInterface): Pki => {
    scoped.checkRoot();
    if (pki !== undefined) return pki;
    const reason =
      "this member has no certificate from a CA: create a cluster with TLS with kvorum init";
    throw failedPrecondition(reason);
  };
  // A partitioned member must not act on outdated permissions or an outdated member list.
  const authorizeChange = async (scoped: MemberInterface): Promise<Pki> => {
    authorize(scoped);
    await scoped.memberList(true);
    return authorize(scoped);
  };
  return [
    handle(Certificates.issue, async (scoped, request) =>
      CertificateIssueResponse.create(await (await authorizeChange(scoped)).service.issue(request)),
    ),
    handle(Certificates.issueMember, async (scoped, request) =>
      CertificateIssueResponse.create(
        await (await authorizeChange(scoped)).service.issueMember(request),
      ),
    ),
    handle(Certificates.addSigner, async (scoped, { memberId }) =>
      AddSignerResponse.create({
        changed: await (await authorizeChange(scoped)).service.addSigner(memberId),
      }),
    ),
    handle(Certificates.rotateCa, async (scoped, request) =>
      (await authorizeChange(scoped)).service.rotateCa(request),
    ),
    handle(Certificates.changeNames, async (scoped, request) =>
      (await authorizeChange(scoped)).changeNames(request),
    ),
    handle(Certificates.saveCa, async (scoped, { recipients }) =>
      (await authorizeChange(scoped)).saveCa(recipients),
    ),
    handle(Certificates.trust, (scoped) => authorize(scoped).trust()),
  ];
}
