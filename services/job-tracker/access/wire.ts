import { AuditTrail } from './audit/audit-trail.ts';
import { RevokedTokens } from './audit/revoked-tokens.ts';
import { type Users, wireUsers } from './users/wire-users.ts';
import type { Cluster } from '../cluster/wire.ts';
import type { Core } from '../core/wire.ts';
import type { DefinitionParts } from '../features/definitions/wire.ts';
import type { Schedules } from '../features/schedules/wire.ts';

/** The components of logins, revoked tokens and the audit. */
export interface Access {
  audit: AuditTrail;
  revoked: RevokedTokens;
  users: Users;
}

export function wireAccess(deps: Core & Schedules & DefinitionParts & Pick<Cluster, 'drain'>): Access {
  const revoked = new RevokedTokens(deps);
  return { audit: new AuditTrail(deps), revoked, users: wireUsers({ ...deps, revoked }) };
}
