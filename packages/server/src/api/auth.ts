import { Auth } from "@kvorum/proto";
import type { AuthChangeKind, AuthChanges, MemberPort } from "../member/ports.ts";
import type { MethodRegistration, UnaryMethod } from "../rpc/service.ts";
import { Headers } from "./header.ts";
import { unaryFor } from "./caller-scope.ts";

type Change<K extends AuthChangeKind> = UnaryMethod<
  AuthChanges[K]["message"],
  AuthChanges[K]["response"]
>;

export function authMethods(member: MemberPort): MethodRegistration[] {
  const { complete } = new Headers(member);
  const change = <K extends AuthChangeKind>(method: Change<K>, kind: K): MethodRegistration =>
    unaryFor(member, method, (scoped, request) => scoped.changeAuth(kind, request), complete);
  return [
    unaryFor(
      member,
      Auth.authenticate,
      (scoped, request) => scoped.authenticate(request),
      complete,
    ),
    unaryFor(member, Auth.authStatus, (scoped) => scoped.authStatus(), complete),
    change(Auth.authEnable, "authEnable"),
    change(Auth.authDisable, "authDisable"),
    unaryFor(member, Auth.userGet, (scoped, { name }) => scoped.userGet(name), complete),
    unaryFor(member, Auth.userList, (scoped) => scoped.userList(), complete),
    change(Auth.userAdd, "authUserAdd"),
    change(Auth.userDelete, "authUserDelete"),
    change(Auth.userChangePassword, "authUserChangePassword"),
    change(Auth.userGrantRole, "authUserGrantRole"),
    change(Auth.userRevokeRole, "authUserRevokeRole"),
    unaryFor(member, Auth.roleGet, (scoped, { role }) => scoped.roleGet(role), complete),
    unaryFor(member, Auth.roleList, (scoped) => scoped.roleList(), complete),
    change(Auth.roleAdd, "authRoleAdd"),
    change(Auth.roleDelete, "authRoleDelete"),
    change(Auth.roleGrantPermission, "authRoleGrantPermission"),
    change(Auth.roleRevokePermission, "authRoleRevokePermission"),
  ];
}
