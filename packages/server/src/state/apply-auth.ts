import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { AuthChangeKind, RaftRequest } from "./raft-request.ts";
import type { StateMachine } from "./state-machine.ts";

type AuthRequest = Extract<RaftRequest, { kind: AuthChangeKind | "authenticate" }>;

/**
 * Applies a change to users, roles or the auth-enabled flag. Throws an `EtcdError` if the change is rejected. Deleting
 * a user or changing a password also invalidates the user's tokens, so clients must authenticate again.
 */
export function applyAuthChange({ auth, tokens }: StateMachine, request: AuthRequest): void {
  switch (request.kind) {
    case "authEnable":
      return auth.enable();
    case "authDisable":
      auth.disable();
      return tokens.invalidateAll();
    case "authenticate": {
      const { name, simpleToken } = request.message;
      if (!auth.isEnabled) throw EtcdError.from(EtcdErrors.authNotEnabled);
      return tokens.assign(simpleToken, name);
    }
    case "authUserAdd": {
      const { name, hashedPassword, options } = request.message;
      const password = Buffer.from(hashedPassword, "base64");
      return auth.addUser(name, password, options?.noPassword === true);
    }
    case "authUserDelete":
      auth.deleteUser(request.message.name);
      return tokens.invalidateUser(request.message.name);
    case "authUserChangePassword": {
      const { name, hashedPassword } = request.message;
      auth.changePassword(name, Buffer.from(hashedPassword, "base64"));
      return tokens.invalidateUser(name);
    }
    case "authUserGrantRole":
      return auth.grantRole(request.message.user, request.message.role);
    case "authUserRevokeRole":
      return auth.revokeRole(request.message.name, request.message.role);
    case "authRoleAdd":
      return auth.addRole(request.message.name);
    case "authRoleDelete":
      return auth.deleteRole(request.message.role);
    case "authRoleGrantPermission":
      return auth.grantPermission(request.message.name, request.message.perm);
    case "authRoleRevokePermission":
      return auth.revokePermission(request.message.role, request.message);
  }
}
