import type { UntypedHandleCall } from '@grpc/grpc-js';
import { type Requester, requesterOf } from '../../../shared/access/passed-caller.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { ChangePasswordRequest__Output } from '../../../shared/grpc/generated/lts/v1/ChangePasswordRequest.ts';
import type { DeleteUserRequest__Output } from '../../../shared/grpc/generated/lts/v1/DeleteUserRequest.ts';
import type { EndSessionRequest__Output } from '../../../shared/grpc/generated/lts/v1/EndSessionRequest.ts';
import type { ExchangeIdTokenRequest__Output } from '../../../shared/grpc/generated/lts/v1/ExchangeIdTokenRequest.ts';
import type { ListSessionsRequest__Output } from '../../../shared/grpc/generated/lts/v1/ListSessionsRequest.ts';
import type { LogInRequest__Output } from '../../../shared/grpc/generated/lts/v1/LogInRequest.ts';
import type { LogInResponse } from '../../../shared/grpc/generated/lts/v1/LogInResponse.ts';
import type { Session } from '../../../shared/grpc/generated/lts/v1/Session.ts';
import type { SetUserRequest__Output } from '../../../shared/grpc/generated/lts/v1/SetUserRequest.ts';
import type { User } from '../../../shared/grpc/generated/lts/v1/User.ts';
import type { Handlers, IncomingCall } from '../../../shared/grpc/handlers.ts';
import type { MethodsOf } from '../../../shared/grpc/methods.ts';
import type { AuditTrail } from '../access/audit/audit-trail.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import type { SessionRow, UserRow } from '../store/user-store.ts';
import type { LoginKeys } from '../access/users/login-keys.ts';
import type { UserAccounts } from '../access/users/user-accounts.ts';
import type { ProviderLogins } from '../access/users/provider-logins.ts';
import type { OpenSession, Sessions } from '../access/users/sessions.ts';
import { pageOf } from '../../../shared/grpc/pages.ts';

export interface UserDeps {
  ownership: Pick<Ownership, 'requireAccepting'>;
  loginKeys: Pick<LoginKeys, 'isNeeded'>;
  accounts: UserAccounts;
  sessions: Sessions;
  providerLogins: ProviderLogins;
  audit: Pick<AuditTrail, 'recordLogin'>;
}

const maxSessions = 1_000;

/** Serves UserService: users and their sessions. */
export function userService(handlers: Handlers, deps: UserDeps): Record<MethodsOf<'UserService'>, UntypedHandleCall> {
  const { accounts, sessions } = deps;
  const unary = <Req, Res>(
    handle: (request: Req, requester: Requester, call: IncomingCall) => Promise<Res>,
  ): UntypedHandleCall =>
    handlers.unary<Req, Res>((request, call) => {
      if (!deps.loginKeys.isNeeded)
        throw new LtsError('CONFIG_INVALID', 'people log in to clusters with access folders only; see --access');
      deps.ownership.requireAccepting();
      return handle(request, requesterOf(call), call);
    }) as UntypedHandleCall;
  /**
   * Requires a named caller. While a cluster changes to TLS, plain-text callers have no token and could otherwise
   * create users.
   */
  const named = <Req, Res>(handle: (request: Req, requester: Requester) => Promise<Res>): UntypedHandleCall =>
    unary<Req, Res>((request, requester) => {
      if (requester.name === '') throw new LtsError('TOKEN_INVALID', 'this call needs a token, also in plain text');
      return handle(request, requester);
    });
  return {
    LogIn: unary(async (request: LogInRequest__Output, { address }, call) => {
      const opened = await sessions.logIn(request, address);
      await deps.audit.recordLogin(call, request.name);
      return toOpened(opened);
    }),
    ExchangeIdToken: unary(async ({ id_token: idToken, device }: ExchangeIdTokenRequest__Output, { address }, call) => {
      const opened = await deps.providerLogins.logIn(idToken, { address, device });
      await deps.audit.recordLogin(call, opened.session.name);
      return toOpened(opened);
    }),
    RenewSession: named(async (_request, requester) => toOpened(await sessions.renew(requester))),
    SetUser: named(
      async ({ must_be_new: mustBeNew, expected_roles: expectedRoles, ...request }: SetUserRequest__Output) => ({
        user: toUser(await accounts.set({ ...request, mustBeNew, expectedRoles })),
      }),
    ),
    ListUsers: named(async () => ({ users: (await accounts.list()).map(toUser) })),
    DeleteUser: named(async ({ name }: DeleteUserRequest__Output) => {
      await accounts.delete(name);
      return {};
    }),
    ChangePassword: named(async (request: ChangePasswordRequest__Output, requester) => {
      await accounts.changePassword(requester, request.old_password, request.new_password);
      return {};
    }),
    ListSessions: named(async ({ everyone, page_token: token }: ListSessionsRequest__Output, requester) => {
      const { page, nextToken } = pageOf(await sessions.list(requester, everyone), token, maxSessions);
      return { sessions: page.map((row) => toSession(row, requester.tokenId)), next_page_token: nextToken };
    }),
    EndSession: named(async ({ session_id: id }: EndSessionRequest__Output, requester) => {
      await sessions.end(requester, id);
      return {};
    }),
  };
}

function toOpened({ token, session }: OpenSession): LogInResponse {
  return { token, session: toSession(session, session.id) };
}

function toSession({ id, name, address, device, createdAt, usedAt, endsAt }: SessionRow, current: string): Session {
  const times = { created_at: createdAt, used_at: usedAt, ends_at: endsAt };
  return { session_id: id, name, address, device, ...times, is_current: id === current };
}

function toUser({ name, roles, createdAt, changedAt }: UserRow): User {
  return { name, roles: roles.split(' '), created_at: createdAt, changed_at: changedAt };
}
