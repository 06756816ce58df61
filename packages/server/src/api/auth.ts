import { Auth } from "@kvorum/proto";
import type { AuthChangeKind, AuthChanges, MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration, UnaryMethod } from "../rpc/service.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { scopedUnary } from "./caller-scope.ts";

type Change<K extends AuthChangeKind> = UnaryMethod<
  AuthChanges[K]["message"],
  AuthChanges[K]["response"]
>;

export function authMethods(member: MemberInterface): MethodRegistration[] {
  const { complete } = new ResponseHeaders(member);
  const change = <K extends AuthChangeKind>(method: Change<K>, kind: K): MethodRegistration =>
    scopedUnary(member, method, (scoped, request) => scoped.changeAuth(kind, request), complete);
  return [
    scopedUnary(
      member,
      Auth.authenticate,
      (scoped, request) => scoped.authenticate(request),
      complete,
    ),
    scopedUnary(member, Auth.authStatus, (scoped) => scoped.authStatus(), complete),
    change(Auth.authEnable, "authEnable"),
    change(Auth.authDisable, "authDisable"),
    scopedUnary(member, Auth.userGet, (scoped, { name }) => scoped.userGet(name), complete),
    scopedUnary(member, Auth.userList, (scoped) => scoped.userList(), complete),
    change(Auth.userAdd, "authUserAdd"),
    change(Auth.userDelete, "authUserDelete"),
    change(Auth.userChangePassword, "authUserChangePassword"),
    change(Auth.userGrantRole, "authUserGrantRole"),
    change(Auth.userRevokeRole, "authUserRevokeRole"),
    scopedUnary(member, Auth.roleGet, (scoped, { role }) => scoped.roleGet(role), complete),
    scopedUnary(member, Auth.roleList, (scoped) => scoped.roleList(), complete),
    change(Auth.roleAdd, "authRoleAdd"),
    change(Auth.roleDelete, "authRoleDelete"),
    change(Auth.roleGrantPermission, "authRoleGrantPermission"),
    change(Auth.roleRevokePermission, "authRoleRevokePermission"),
  ];
}
