// Needs Linux or macOS: it runs sh.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { readSecrets, type Secrets } from '../../../shared/secrets/secrets-file.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { echoMethod, type EchoServers, startEchoServers } from '../../../test/kit/echo-servers.ts';
import { shells } from '../../../test/kit/run-script.ts';
import { contextOf } from '../../../test/kit/runner-context.ts';
import { Outcome } from '../run/outcome.ts';
import { grpcCallRunner } from './grpc-call-runner.ts';
import { hostNetwork } from '../../../shared/calls/network.ts';
import { Routes } from '../../../shared/calls/routes.ts';
import { scriptRunner } from './script-runner.ts';
import { Targets } from '../../../shared/calls/targets.ts';
import { webCallRunner } from './web-call-runner.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-secrets-'));
function save(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}
const secretsOf = (text: string): Secrets => readSecrets(save('secrets.yaml', text));

const value = "m4rk/er+$&'=";
const reference = '{{secret.pay}}';
let echo: EchoServers;
let secrets: Secrets;

beforeAll(async () => {
  echo = await startEchoServers();
});
afterAll(() => {
  echo.stop();
  rmSync(folder, { recursive: true, force: true });
});
beforeEach(() => {
  echo.received.length = 0;
  save('pay.txt', `${value}\n`);
  secrets = secretsOf('pay: { file: pay.txt, targets: [shop.example], programs: [sh] }');
});

const routes = new Routes(new Targets(['127.0.0.1']), { ...hostNetwork, resolve: async () => ['127.0.0.1'] });

/** Runs one attempt of a job with the secret. `end` is its result, or its error with the kind. */
async function attempt(job: Job): Promise<{ end: string; lines: string[] }> {
  const context = contextOf({ secrets: ['pay'], ...job });
  const run = job.script
    ? scriptRunner({ ...shells, folders: [folder] }, systemClock, secrets)
    : (job.web_call ? webCallRunner : grpcCallRunner)(routes, systemClock, secrets);
  const end: unknown = await Promise.resolve(run(context)).catch((error: unknown) => error);
  return { end: end instanceof Outcome ? `${end.outcome}: ${end.message}` : String(end), lines: context.lines };
}
const endOf = async (job: Job): Promise<string> => (await attempt(job)).end;

const at = (host: string, address: string): string => address.replace('127.0.0.1', host);
const script = (text: string, program = 'sh'): Job => ({
  script: { program, text, environment: { JOB_A: reference } },
});
const web = (path: string, headers = {}, host = 'shop.example'): Job => ({
  web_call: { url: `http://${at(host, echo.web)}${path}`, headers: { 'X-A': reference, ...headers }, max_redirects: 1 },
});
const grpc = (host = 'shop.example'): Job => ({
  grpc_call: { address: at(host, echo.grpc), method: echoMethod, plain_text: true, metadata: { a: reference } },
});

describe('a secret', () => {
  it('reaches variables, headers, addresses and metadata as it is', async () => {
    await attempt(script(`printf %s "$JOB_A" | cmp - ${save('expected', value)} && echo same`)).then(({ end }) =>
      expect(end).toBe('same'),
    );
    await attempt(web(`/200/${reference}?a={{ secret.pay }}&b=1`, { Authorization: `Bearer ${reference}` }));
    await attempt(grpc());
    const [ofWeb, ofGrpc] = echo.received.map((text) => JSON.parse(text) as { url: string });
    const { pathname, searchParams } = new URL(ofWeb?.url ?? '', 'http://shop.example');
    expect(pathname.split('/').map(decodeURIComponent)).toEqual(['', '200', value]);
    expect(Object.fromEntries(searchParams)).toEqual({ a: value, b: '1' });
    expect([ofWeb, ofGrpc]).toMatchObject([{ headers: { authorization: `Bearer ${value}` } }, { a: value }]);
  });

  it('is not searched for references, and leaves those of a job without secrets alone', async () => {
    save('pay.txt', `<${reference}>`);
    await attempt(web('/'));
    const { lines } = await attempt({ ...web('/'), secrets: [] });
    expect(echo.received).toEqual([`<${reference}>`, reference].map((sent) => expect.stringContaining(`"${sent}"`)));
    expect(lines[0]).toBe('warn headers.X-A has a reference that stays as it is, since secrets of the job lacks pay');
  });

  it('is masked after the check for the expected text, and before the cut of a failure', async () => {
    const job = web('/');
    expect(await endOf({ web_call: { ...job.web_call, expected_text: 'm4rk' } })).toContain('"x-a":"***"');
    save('pay.txt', `m4rk${'0123456789'.repeat(300)}`);
    expect(await endOf(web('/500'))).toContain('"x-a":"***"');
  });

  it('is masked in the error for a redirect that leads nowhere', async () => {
    expect(await endOf(web(`/302?to=ftp://shop.example/&a=${reference}`))).toMatch(
      /&a=\*\*\*, which is no web address$/,
    );
  });

  it('goes only to its targets', async () => {
    const refusal =
      /^DoNotRetry: secret pay is not for bank\.example:\d+; --secrets gives it the targets shop\.example$/;
    expect(await endOf(web('/', {}, 'bank.example'))).toMatch(refusal);
    expect(await endOf(grpc('bank.example'))).toMatch(refusal);
    expect(await endOf(web('/', { Host: 'bank.example' }))).toMatch(refusal);
    expect(echo.received).toEqual([]);
    const away = `/307?to=http://${at('bank.example', echo.web)}/200`;
    expect(await endOf(web(`${away}&a=${reference}`))).toMatch(refusal);
    expect(echo.received).toHaveLength(1);
    expect(await endOf(web(away))).toContain('"host":"bank.example');
    expect(echo.received.at(-1)).not.toContain('m4rk');
  });

  it('goes only to its programs; for a file of an allowed folder that is the file', async () => {
    const file = save('pay.sh', 'echo "$JOB_A"');
    expect(await endOf(script('', 'bash'))).toBe(
      'DoNotRetry: secret pay is not for bash; --secrets gives it the programs sh',
    );
    expect(await endOf(script('', file))).toContain(`secret pay is not for ${file}`);
    secrets = secretsOf(`pay: { file: pay.txt, programs: [${file}] }`);
    expect(await endOf(script('', file))).toBe('***');
    expect(await endOf(script(':'))).toContain('secret pay is not for sh');
    expect(await endOf(web('/'))).toContain('gives it the targets (none)');
  });

  it('can come from a variable of the worker', async () => {
    secrets = secretsOf('pay: { env: PAY_TOKEN, programs: sh }');
    expect(await endOf(script(':'))).toBe(
      'RunFailed: secret pay cannot be read from the variable PAY_TOKEN: it is not set',
    );
    vi.stubEnv('PAY_TOKEN', value);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await endOf(script('echo "$JOB_A ${#JOB_A} $PAY_TOKEN."'))).toBe(`*** ${value.length} .`);
  });

  it.each<[string, string | Buffer, () => Job, RegExp]>([
    ['empty', '\n', grpc, /^RunFailed: secret pay cannot be read from .*pay\.txt: it is empty$/],
    ['too long', 'm4rk'.repeat(4_097), grpc, /^RunFailed: .*it has more than 16 KiB$/],
    ['binary', Buffer.from('m4rk\0'), () => script(':'), /^RunFailed: .*NUL bytes/],
    ['of two lines', 'm4rk\nX-B: 1', () => web('/'), /^DoNotRetry: secret pay has a line break .* headers\.X-A cannot/],
    ['not ASCII', 'm4rké', grpc, /^DoNotRetry: secret pay has .* outside ASCII/],
    ['repeated', 'm4rk'.repeat(4_096), () => web(`/${reference.repeat(9)}`), /^DoNotRetry: .* more than 128 KiB$/],
  ])('that is %s ends the attempt before anything is sent', async (_how, content, job, message) => {
    save('pay.txt', content);
    const end = await endOf(job());
    expect(end).toMatch(message);
    expect([end.includes('m4rk'), echo.received]).toEqual([false, []]);
  });

  it('that is too short for a mask gets a warning', async () => {
    save('pay.txt', '123');
    expect((await attempt(script(':'))).lines).toEqual(['warn secret pay is too short to be masked']);
  });
});

it.each([
  ['pay: m4rker', 'pay: give { file: PATH } or { env: NAME }, not the value'],
  ['pay: { value: m4rker }', 'Unrecognized key: "value"'],
  ['pay: { file: a, env: B }', 'give either file or env'],
  ['pay: { file: a, targets: [https://shop.example] }', 'a host or an address'],
  ['my pay: { file: a }', 'a name has 1 to 64'],
  ['pay: { file: a }\npay: { file: b }', 'line 2'],
  ['- pay', 'give an entry for each name'],
  ['PAY=m4rker', 'give an entry for each name'],
])('the file of secrets %j is refused', (text, cause) => {
  const read = (): Secrets => secretsOf(text);
  expect(read).toThrow(expect.objectContaining({ reason: 'CONFIG_INVALID', message: expect.stringContaining(cause) }));
  expect(read).not.toThrow('m4rker');
});
