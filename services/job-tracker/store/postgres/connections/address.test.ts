import * as fc from 'fast-check';
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
import { driverAddress, readAddress } from '../../../../../shared/postgres/address.ts';
import { serverName } from './connection.ts';
import { connectionInfo } from '../dump.ts';

const seeded = { seed: 36, numRuns: 2_000 };

// The examples of "Connection URIs" in the manual of libpq.
it.each([
  ['postgresql://localhost:5433/mydb', 'localhost:5433/mydb'],
  ['postgresql://other@localhost/otherdb?connect_timeout=10&application_name=myapp', 'localhost:5432/otherdb'],
  ['postgresql://host1:123,host2:456/somedb?target_session_attrs=any', 'host1:123,host2:456/somedb'],
  ['postgresql:///mydb?host=localhost&port=5433', 'localhost:5433/mydb'],
  ['postgresql://[2001:db8::1234]/database', '2001:db8::1234:5432/database'],
  ['postgresql:///dbname?host=/var/lib/postgresql', '/var/lib/postgresql:5432/dbname'],
  ['postgresql://%2Fvar%2Flib%2Fpostgresql/dbname', '/var/lib/postgresql:5432/dbname'],
  ['postgresql://host/db?target_session_attrs=prefer-standby', 'host:5432/db'],
  ['postgresql://me@/db?host=a,b&port=7&sslrootcert=system', 'a:7,b:7/db'],
])('reads %s', (url, name) => expect(serverName(url)).toBe(name));

it.each(['p@ss', 'a:b', '100%', '5%x%20y', '5%x%2F', 'a%2Fb%40', 'a+b', 'gr%C3%BC%C3%9F'])(
  'reads the password %s as the driver does',
  (password) => {
    const url = `postgres://me:${password}@host/lts`;
    expect(readAddress(url).parameters.get('password')).toBe(new pg.Client({ connectionString: url }).password);
  },
);

it.each([
  ['postgres://me:hu/sh@host/lts', 'in a password'],
  ['postgres://me:hush@host:70000/lts', 'port'],
  ['postgres://me:hush%ff@host/lts', 'UTF-8'],
  ['postgres://me:hush@a,b/lts?port=1,2,3', '2 hosts and 3 ports'],
  ['postgres://me:hush@host/lts?target_session_attrs=standby', 'read-write'],
  ['postgres://me:hush@host/lts?sslrootcert=system&sslmode=require', 'verify-full with sslrootcert=system'],
])('refuses %s without showing the password', (url, problem) => {
  expect(() => readAddress(url)).toThrow(problem);
  expect(() => readAddress(url)).not.toThrow(/hush|hu\/sh/);
});

it.each([
  ['', ''],
  ['sslmode=no-verify', " sslmode='require'"],
  ['sslmode=require&uselibpqcompat=true', " sslmode='require'"],
  ['sslrootcert=system', " sslmode='verify-full' sslrootcert='trusted.pem'"],
  ['sslnegotiation=direct', " sslmode='verify-full' sslnegotiation='direct' sslrootcert='trusted.pem'"],
  ['ssl=true&schema=public&password=hush', " passfile='pgpass' sslmode='verify-full' sslrootcert='trusted.pem'"],
  ['channel_binding=require&connect_timeout=5', " channel_binding='require' connect_timeout='5'"],
  ["options=-c%20a%3D'b'", String.raw` options='-c a=\'b\''`],
])('gives pg_dump the meaning of ?%s', (query, more) => {
  const target = { host: 'h', port: 1, user: 'u', dbname: 'd' };
  expect(connectionInfo(readAddress(`postgres://h/d?${query}`), target, (name) => name)).toBe(
    `host='h' port='1' user='u' dbname='d'${more}`,
  );
});

const root = { PGSSLROOTCERT: 'ca' };
it.each([
  ['h/d', root, 'sslrootcert=ca'],
  ['h/d', { ...root, PGSSLMODE: 'require' }, 'sslmode=verify-full&sslrootcert=ca'],
  ['h/d', { PGSSLMODE: 'no-verify', PGSSLCERT: 'c', PGSSLKEY: 'k' }, 'sslmode=no-verify&sslcert=c&sslkey=k'],
  ['h/d', { PGSSLROOTCERT: 'system' }, 'sslmode=verify-full'],
  ['h/d', { ...root, PGSSLMODE: 'disable' }, 'sslmode=disable'],
  ['h/d?sslmode=disable', root, 'sslmode=disable'],
  ['h/d?sslrootcert=own', { ...root, PGSSLMODE: 'disable' }, 'sslrootcert=own'],
  ['h/d?uselibpqcompat=true', { PGSSLMODE: 'require' }, 'uselibpqcompat=true&sslmode=verify-full'],
  ['h/d?uselibpqcompat=true&sslmode=require', {}, 'uselibpqcompat=true&sslmode=require'],
  ['%2Frun/d', root, ''],
])('gives the driver for %s with %j the parameters "%s"', (url, variables, query) => {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  expect(driverAddress(readAddress(`postgres://${url}`), { host: '', port: '' })).toBe(`postgres:///d?${query}`);
});

it('passes any user and password on to the driver', async () => {
  const text = fc.string({ unit: 'binary', minLength: 1 }).filter((each) => !each.includes('\0'));
  const passes = (user: string, password: string): void => {
    const address = readAddress(`postgres://${encodeURIComponent(user)}:${encodeURIComponent(password)}@host/lts`);
    const client = new pg.Client({ connectionString: driverAddress(address, { host: 'host', port: '' }) });
    expect([client.user, client.password, client.database]).toEqual([user, password, 'lts']);
  };
  await fc.assert(fc.property(text, text, passes), { ...seeded, numRuns: 500 });
});

it('gives a result or CONFIG_INVALID for any text', async () => {
  const marks = fc.constantFrom(
    ...':@/?#%,&=[] \0\uD800'.split(''),
    '%2F',
    '%ff',
    '5432',
    'host=',
    'port=',
    'sslmode=',
    'sslkey=',
    'sslnegotiation=',
  );
  const text = fc.array(fc.oneof(marks, marks, fc.string({ unit: 'binary', maxLength: 3 })), { maxLength: 20 });
  const outcomeOf = (url: string): unknown => {
    try {
      return typeof serverName(url);
    } catch (error) {
      return (error as { reason?: string }).reason ?? `${url}: ${String(error)}`;
    }
  };
  const starts = fc.constantFrom('', 'postgres://', 'postgres://u:p@h/d?');
  const urls = await fc.sample(fc.tuple(starts, text), seeded);
  const outcomes = urls.map(([start, parts]) => outcomeOf(start + parts.join('')));
  expect(new Set(outcomes)).toEqual(new Set(['string', 'CONFIG_INVALID']));
  expect(() => readAddress(`postgres://${':@'.repeat(1_000_000)}`)).toThrow('more than 16384 characters');
});
