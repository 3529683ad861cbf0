import { LtsError, messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../../shared/errors/reasons.ts';
import { InvalidAddress } from '../../../../shared/postgres/address.ts';

/** Kinds of failures of the server and the network. */
export type PgFailureKind =
  | 'data'
  | 'repeat'
  | 'busy'
  | 'full'
  | 'away'
  | 'read-only'
  | 'denied'
  | 'damaged'
  | 'foreign'
  | 'rewound'
  | 'other';

/** A call that failed. */
export class PgFailure extends LtsError {
  /** Whether it is certain that nothing of the call is stored. */
  readonly rolledBack: boolean;
  readonly kind: PgFailureKind;
  /** SQLSTATE, or empty when the error is not from the server. */
  readonly sqlState: string;

  constructor(
    reason: Reason,
    message: string,
    values: { rolledBack: boolean; kind: PgFailureKind; sqlState?: string; cause?: unknown },
  ) {
    super(reason, message, { cause: values.cause });
    this.rolledBack = values.rolledBack;
    this.kind = values.kind;
    this.sqlState = values.sqlState ?? '';
  }
}

/** Kind, reason and advice by SQLSTATE. The first match counts. */
const table: readonly { codes: RegExp; kind: PgFailureKind; reason: Reason; hint: string }[] = [
  { codes: /^(40001|40P01)$/, kind: 'repeat', reason: 'STORE_LOCKED', hint: 'LTS tries again' },
  { codes: /^55P03$/, kind: 'busy', reason: 'STORE_LOCKED', hint: 'another session holds the lock: see pg_locks' },
  {
    codes: /^57014$/,
    kind: 'busy',
    reason: 'STORE_LOCKED',
    hint: 'the statement took too long or was cancelled: see pg_stat_activity and pg_locks',
  },
  { codes: /^LT001$/, kind: 'other', reason: 'STALE_EPOCH', hint: 'nothing of the commit is stored' },
  { codes: /^LT002$/, kind: 'other', reason: 'CONFIG_INVALID', hint: 'name one that it has' },
  { codes: /^LT003$/, kind: 'rewound', reason: 'STORE_FAILED', hint: 'LTS loads it again' },
  { codes: /^(53100|53200)$/, kind: 'full', reason: 'DISK_LOW', hint: 'free disk space or memory on the server' },
  {
    codes: /^25006$/,
    kind: 'read-only',
    reason: 'STORE_FAILED',
    hint: 'the server takes no writes (a stand-by, or default_transaction_read_only): LTS tries again until it does',
  },
  { codes: /^57P0/, kind: 'away', reason: 'STORE_FAILED', hint: 'the server is stopping or starting: LTS tries again' },
  { codes: /^(08|53300|53400)/, kind: 'away', reason: 'STORE_FAILED', hint: 'LTS tries again' },
  {
    codes: /^(28|3D000)/,
    kind: 'denied',
    reason: 'CONFIG_INVALID',
    hint: 'correct user, password and database in postgresUrl, or the password in postgresPasswordFile',
  },
  {
    codes: /^42501$/,
    kind: 'denied',
    reason: 'CONFIG_INVALID',
    hint: 'the user of postgresUrl needs GRANT CONNECT, CREATE ON DATABASE <database> TO <user>; if the schema lts exists, name its owner as the user, or see --postgres-fixed-schema',
  },
  {
    codes: /^(3F000|42P01|42883|42703)$/,
    kind: 'foreign',
    reason: 'STORE_FOREIGN',
    hint: 'the store is gone, or the schema lts in this database does not belong to LTS: check postgresUrl',
  },
  { codes: /^(XX001|XX002)$/, kind: 'damaged', reason: 'STORE_DAMAGED', hint: 'restore the database from a backup' },
  { codes: /^(22|23|54)/, kind: 'data', reason: 'STORE_FAILED', hint: 'the value cannot be stored' },
];

/** Errors of the driver about an incomplete address, with advice. */
const refusals: readonly { said: RegExp; hint: string }[] = [
  {
    said: /client password must be a string/,
    hint: 'no password; give it in postgresUrl or by PGPASSWORD, or name a postgresPasswordFile',
  },
  { said: /server does not support SSL/, hint: 'turn on ssl there, or correct sslmode in postgresUrl' },
];

const anyCertificate =
  'take any certificate with sslmode=no-verify; require and verify-ca mean verify-full unless you add uselibpqcompat=true';

/** Codes of Node.js for failures of TLS, with advice. */
const tlsFailures: readonly { codes: RegExp; hint: string }[] = [
  {
    codes: /^ERR_TLS_CERT_ALTNAME_INVALID$/,
    hint: `name the server in postgresUrl as its certificate does, or ${anyCertificate}`,
  },
  { codes: /^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/, hint: `renew the certificate of the server, or ${anyCertificate}` },
  {
    codes: /^(CERT_|UNABLE_TO_|DEPTH_ZERO_|SELF_SIGNED_|ERR_TLS_|ERR_SSL_|EPROTO$)/,
    hint: `name the authority of the server by sslrootcert=FILE in postgresUrl, or ${anyCertificate}`,
  },
];

/** Whether a pooler has refused the options of a new session. They have no code of their own for it. */
export function refusesOptions(error: unknown): boolean {
  return (
    /^(08P01|0A000)$/.test(meantFields(error).code) && /startup parameter|command-line options/.test(messageOf(error))
  );
}

/** Whether the server has refused `client_connection_check_interval`, as it does on Windows. */
export function refusesConnectionCheck(error: unknown): boolean {
  return meantFields(error).code === '22023' && messageOf(error).includes('client_connection_check_interval');
}

/** Advice for a failure of the address or of TLS. Undefined for all other failures. */
function hintOfAddress(error: unknown): string | undefined {
  const { code = '', severity } = (error ?? {}) as { code?: string; severity?: string };
  const said = messageOf(error);
  if (refusesOptions(error)) return 'remove options from postgresUrl and PGOPTIONS';
  if (severity === undefined)
    return (refusals.find((each) => each.said.test(said)) ?? tlsFailures.find(({ codes }) => codes.test(code)))?.hint;
  return code === '28000' && /(no encryption|SSL off)$/.test(said)
    ? 'it may take TLS alone: add ?sslmode=verify-full to postgresUrl, or correct pg_hba.conf'
    : undefined;
}

/** SQLSTATEs of a failed write of the server's log. The driver gives the severity only in the server's language. */
const panicStates = /^(53|58|XX|42501|42809)/;

/**
 * Classifies an error. An ERROR ends the statement and undoes it. After a FATAL error or a lost connection the outcome
 * of a call that was sent is unknown, since it may have been committed before.
 */
export function failureOf(server: string, error: unknown, sent: boolean): PgFailure {
  if (error instanceof PgFailure) return error;
  if (error instanceof InvalidAddress)
    return new PgFailure(error.reason, error.message, { rolledBack: true, kind: 'denied' });
  const hintForAddress = hintOfAddress(error);
  if (hintForAddress !== undefined)
    return new PgFailure('CONFIG_INVALID', `store ${server}: ${messageOf(error)}; ${hintForAddress}`, {
      rolledBack: true,
      kind: 'denied',
      cause: error,
    });
  const { code, severity } = meantFields(error);
  const isState = /^[0-9A-Z]{5}$/.test(code) && severity !== '';
  const sqlState = isState ? code : '';
  const row = isState ? table.find(({ codes }) => codes.test(sqlState)) : undefined;
  const mayBePanic = severity !== 'ERROR' && panicStates.test(sqlState);
  const ends = !isState || severity === 'FATAL' || severity === 'PANIC' || mayBePanic || /^(08|57P)/.test(sqlState);
  const kind = row?.kind ?? (isState ? 'other' : 'away');
  const hint =
    row?.hint ??
    (isState ? "look into the server's log" : 'check that the server runs and can be reached; LTS tries again');
  const message = `store ${server}: ${code === '' ? '' : `${code}: `}${messageOf(error) || 'no answer'}; ${hint}`;
  return new PgFailure(row?.reason ?? 'STORE_FAILED', message, {
    rolledBack: !sent || !ends,
    kind,
    sqlState,
    cause: error,
  });
}

/** Functions of PostgreSQL that extend the files of tables. */
const extendingFunctions = /^md(zero)?extend$/;

/**
 * Returns SQLSTATE and severity of a server error, or the system's code of a network error. Corrects two codes of
 * PostgreSQL, which reports an exhausted quota as an internal error and a disk that became read-only as a missing
 * right.
 */
function meantFields(error: unknown): { code: string; severity: string } {
  const fields = (error ?? {}) as { code?: unknown; severity?: unknown; routine?: unknown };
  const [code, severity, routine] = [fields.code, fields.severity, fields.routine].map((field) =>
    typeof field === 'string' ? field : '',
  ) as [string, string, string];
  if (!extendingFunctions.test(routine)) return { code, severity };
  return { code: code === 'XX000' ? '53100' : code === '42501' ? '25006' : code, severity };
}
