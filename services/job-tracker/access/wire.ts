import { AuditTrail } from './audit/audit-trail.js';
import { RevokedTokens } from './audit/revoked-tokens.js';
import { type Users, wireUsers } from './users/wire-users.js';
import type { Core } from '../core/wire.js';
import type { DefinitionParts } from '../features/definitions/wire.js';
import type { Schedules } from '../features/schedules/wire.js';

/** The components of logins, revoked tokens and the audit. */
export interface Access {
  audit: AuditTrail;
  revoked: RevokedTokens;
  users: Users;
}

export function wireAccess(deps: Core & Schedules & DefinitionParts): Access {
  const revoked = new RevokedTokens(deps);
  return { audit: new AuditTrail(deps), revoked, users: wireUsers({ ...deps, revoked }) };
}
