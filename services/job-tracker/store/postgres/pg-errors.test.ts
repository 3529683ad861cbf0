import { describe, expect, it } from 'vitest';
import { serverName } from './connections/connection.ts';
import { failureOf } from './pg-errors.ts';

describe('a wrong address of a PostgreSQL', () => {
  it.each([
    ['SASL: SCRAM-SERVER-FIRST-MESSAGE: client password must be a string', 'give it in postgresUrl or by PGPASSWORD'],
    ['The server does not support SSL connections', 'correct sslmode'],
  ])('is explained when the driver says "%s"', (said, hint) => {
    expect(failureOf('host:5432/lts', new Error(said), false)).toMatchObject({
      reason: 'CONFIG_INVALID',
      kind: 'denied',
      message: expect.stringContaining(hint),
    });
  });

  it.each([
    ['DEPTH_ZERO_SELF_SIGNED_CERT', 'self-signed certificate', 'sslrootcert=FILE'],
    ['ERR_TLS_CERT_ALTNAME_INVALID', "Hostname/IP does not match certificate's altnames", 'as its certificate does'],
    ['CERT_HAS_EXPIRED', 'certificate has expired', 'renew the certificate'],
  ])('is explained when TLS fails with %s', (code, said, hint) => {
    expect(failureOf('host:5432/lts', Object.assign(new Error(said), { code }), false)).toMatchObject({
      reason: 'CONFIG_INVALID',
      kind: 'denied',
      message: expect.stringContaining(hint),
    });
  });

  it('is explained when the server accepts only TLS, unlike a wrong password', () => {
    const refused = (code: string, said: string): unknown =>
      failureOf('host:5432/lts', Object.assign(new Error(said), { code, severity: 'FATAL' }), false);
    expect(
      refused('28000', 'no pg_hba.conf entry for host "::1", user "a", database "b", no encryption'),
    ).toMatchObject({
      message: expect.stringContaining('sslmode=verify-full'),
    });
    expect(refused('28P01', 'password authentication failed')).toMatchObject({
      message: expect.stringContaining('correct user, password'),
    });
  });

  it('is explained when sslmode has an unknown value, without showing the password', () => {
    const message =
      'postgresUrl: sslmode is "requir"; it can be disable, no-verify, prefer, require, verify-ca, verify-full';
    expect(() => serverName('postgres://me:hush@host/lts?sslmode=requir')).toThrow(message);
    expect(serverName('postgres://me:hush@host/lts?sslmode=verify-full')).toBe('host:5432/lts');
  });
});

describe('a file of the server that cannot grow', () => {
  const failed = (code: string, routine: string): unknown =>
    failureOf('host:5432/lts', Object.assign(new Error('says the server'), { code, severity: 'ERROR', routine }), true);

  it('is a full disk, also when a quota is exhausted, and no missing right when the disk became read-only', () => {
    expect(failed('53100', 'mdextend')).toMatchObject({ reason: 'DISK_LOW', rolledBack: true });
    expect(failed('XX000', 'mdextend')).toMatchObject({ reason: 'DISK_LOW', rolledBack: true });
    expect(failed('42501', 'mdzeroextend')).toMatchObject({ reason: 'STORE_FAILED', kind: 'read-only' });
    expect(failed('XX000', 'elog')).toMatchObject({ reason: 'STORE_FAILED', kind: 'other' });
    expect(failed('42501', 'aclcheck_error')).toMatchObject({ reason: 'CONFIG_INVALID', kind: 'denied' });
  });
});

it.each([
  ['ERROR', '53100', true],
  ['PANIC', '53100', false],
  ['PANIK', '53100', false],
  ['ПАНИКА', '58030', false],
  ['FEHLER', '23505', true],
])('after %s %s, a sent statement is certainly rolled back: %s', (severity, code, rolledBack) => {
  const error = Object.assign(new Error('failed'), { code, severity });
  expect(failureOf('host:5432/lts', error, true)).toMatchObject({ rolledBack });
});
