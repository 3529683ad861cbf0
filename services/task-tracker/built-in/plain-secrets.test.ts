// Needs Linux or macOS: it runs sh.
import { expect, it } from 'vitest';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { Mask } from '../../../shared/secrets/mask.ts';
import { run } from '../../../test/kit/run-script.ts';
import { contextOf } from '../../../test/kit/runner-context.ts';
import { plainSecretForms } from './plain-secrets.ts';

it.each<[Record<string, string>, string, string[]]>([
  [{ API_TOKEN: 'tok3n\n' }, 'echo $API_TOKEN', ['***']],
  [{ PRIVATE_KEY: 'first line\nsecond line' }, 'echo "$PRIVATE_KEY"', ['***', '***']],
  [{ MYSQL_PWD: 'hunter2', OLDPWD: '/usr/share' }, 'echo $MYSQL_PWD /usr/share', ['*** /usr/share']],
  [{ DATABASE_URL: 'postgres://app:hunter2@db/shop' }, 'echo $DATABASE_URL', ['postgres://app:***@db/shop']],
  [{ TOKEN: '0123456789'.repeat(9) }, 'printf %s $TOKEN | base64 | fold -w 76', ['***', '***']],
])('a script with the variables %j does not show them by %s', async (environment, text, lines) => {
  const { context } = await run({ program: 'sh', text, environment });
  expect(context.lines).toEqual(lines.map((line) => `info ${line}`));
});

it('a script shows no first part of a value at the cut of a long line', async () => {
  const TOKEN = `marker${'0123456789'.repeat(100)}`;
  const text = 'console.log((process.env.TOKEN + " ").repeat(200))';
  const { returned, context } = await run({ program: 'node', text, environment: { TOKEN } });
  expect(returned).toMatch(/^(\*\*\* )+.*\[truncated\]$/);
  expect([returned, ...context.lines].join()).not.toContain('marker');
});

const url = 'https://shop.example/';
it.each<[Job, string, string]>([
  [
    { web_call: { url, headers: { Cookie: 'sid=abc123; dark=true; id="def456"' } } },
    'abc123 true def456',
    '*** true ***',
  ],
  [{ web_call: { url, headers: { Authorization: 'Token abc123' } } }, 'bad token abc123', 'bad token ***'],
  [{ web_call: { url, headers: { Authorization: 'SSWS abc123' } } }, 'abc123', '***'],
  [{ web_call: { url, headers: { 'X-Sig': 'abc123', 'X-Design': 'modern' } } }, 'abc123 modern', '*** modern'],
  [{ web_call: { url: `${url}?access_token=abc%2F123&author=Tolkien` } }, 'abc/123 Tolkien', '*** Tolkien'],
  [{ grpc_call: { address: 'a:1', method: 'a.B/C', metadata: { 'x-key': 'abc123' } } }, 'YWJjMTIz', '***'],
])('the call %j masks %s', (job, text, shown) => {
  expect(new Mask(plainSecretForms(contextOf(job).job)).hide(text)).toBe(shown);
});

it('a job cannot make the worker search for any number of texts', () => {
  const lines = (at: number): string => Array.from({ length: 900 }, (_, line) => `${at}-${1_000 + line}`).join('\n');
  const environment = Object.fromEntries(Array.from({ length: 64 }, (_, at) => [`KEY_${at}`, lines(at)]));
  const forms = plainSecretForms(contextOf({ script: { program: 'sh', environment } }).job);
  expect(forms).toHaveLength(1_064);
  expect(forms).toContain(lines(63));
});
