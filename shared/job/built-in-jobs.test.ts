import { describe, expect, it } from 'vitest';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { encodeJob } from '../grpc/codecs/job-codec.ts';
import { checkBuiltIn, withoutSecrets } from './built-in-jobs.ts';
import { withSecretsOf } from './kept-values.ts';
import { checkJob } from './check-job.ts';
import { readJob } from './read-job.ts';
import { demandedCapabilities, withoutInspected } from './job-tree.ts';

const check = (job: Job): Job => checkJob({ task_id: 't', node_group: 'g', ...job });

describe('a job that needs no runner of the user', () => {
  it('gets the type of its field', () => {
    expect(check({ script: { program: 'sh' } }).type).toBe('lts.script');
    expect(check({ web_call: { url: 'https://example.com' } }).type).toBe('lts.web-call');
    expect(check({ grpc_call: { address: '[::1]:80', method: 'a.v1.B/C' } }).type).toBe('lts.grpc-call');
  });

  it.each<[string, Job]>([
    ['type is "echo"; a job with script has the type lts.script', { type: 'echo', script: { program: 'sh' } }],
    ['type is "lts.script"; that type needs the field script', { type: 'lts.script' }],
    ['web_call is an object; the job has script, too', { script: { program: 'a' }, web_call: { url: 'http://a' } }],
    ['script.program is ""; name the program', { script: { text: 'echo' } }],
    ['script.text is', { script: { program: 'sh', text: 'x'.repeat(256 * 1024 + 1) } }],
    ['script.folder is "jobs"; give an absolute path', { script: { program: 'sh', folder: 'jobs' } }],
    ['script.encoding is "gbk2"; give the name of an encoding', { script: { program: 'sh', encoding: 'gbk2' } }],
    ['script.arguments[1] is 2', { script: { program: 'sh', arguments: ['1', 2 as unknown as string] } }],
    ['web_call.url is "ftp://a"; give an address that starts with http', { web_call: { url: 'ftp://a' } }],
    ['web_call.url is "http://…@a"; give the password in the header', { web_call: { url: 'http://u:pw@a' } }],
    ['web_call.expected_status is "2xx"', { web_call: { url: 'http://a', expected_status: '2xx' } }],
    ['a name in web_call.headers is "A b"', { web_call: { url: 'http://a', headers: { 'A b': 'c' } } }],
    [
      'web_call.headers.City is "(hidden)"; use printable',
      { web_call: { url: 'http://a', headers: { City: '北京' } } },
    ],
    [
      'a name in web_call.headers is "tag"; give each',
      { web_call: { url: 'http://a', headers: { Tag: 'a', tag: 'b' } } },
    ],
    ['grpc_call.metadata.city is', { grpc_call: { address: 'a:1', method: 'a/B', metadata: { city: 'Köln' } } }],
    [
      'workflow.steps[0].job.web_call.headers.A is',
      { workflow: { steps: [{ name: 'a', job: { web_call: { url: 'http://a', headers: { A: '\x01' } } } }] } },
    ],
    ['grpc_call.method is "Send"', { grpc_call: { address: 'a:1', method: 'Send' } }],
  ])('is refused with a reason: %s', (reason, job) => {
    expect(() => check(job)).toThrow(reason);
  });

  it('that an earlier release has stored with such a header can still be read', () => {
    const web_call = { url: 'http://a', headers: { City: '北京' } };
    const bytes = encodeJob({ task_id: 't', node_group: 'g', type: 'lts.web-call', web_call });
    expect(() => readJob(bytes)).toThrow('web_call.headers.City');
    expect(readJob(bytes, true).web_call).toMatchObject(web_call);
  });

  it('never has the values of headers and variables in an error or a list', () => {
    const injected = { url: 'http://a', headers: { Authorization: 'hunter2\r\nX: y' } };
    expect(() => check({ web_call: injected })).toThrow(/^web_call.headers.Authorization is undefined; (?!.*hunter2)/);
    const job = check({ script: { program: 'sh', environment: { DAY: 'monday' } } });
    const shown = withoutSecrets(job);
    expect(shown).toEqual({ ...job, script: { program: 'sh', environment: { DAY: '(hidden)' } } });
    expect(() => check(shown)).toThrow('a list of jobs has hidden the value; give the real one');
    expect(withSecretsOf(shown, job)).toEqual(job);
    expect(withSecretsOf(shown, check({ script: { program: 'sh' } }))).toEqual(shown);
  });
});

describe('plain variables', () => {
  const withPlain = { program: 'sh', environment: { REGION: 'eu', KEY: 'k' }, plain_variables: ['REGION'] };
  const flow = { workflow: { steps: [{ name: 'a', job: { script: withPlain } }] } };

  it('shows a plain variable only to those who may inspect', () => {
    const shown = [withoutSecrets(flow), withoutInspected(withoutSecrets(flow))];
    expect(shown.map(({ workflow }) => workflow.steps[0]?.job.script.environment)).toEqual([
      { REGION: 'eu', KEY: '(hidden)' },
      { REGION: '(hidden)', KEY: '(hidden)' },
    ]);
  });

  it('does not make a stored value plain', () => {
    const marked = { script: { ...withoutSecrets({ script: withPlain }).script, plain_variables: ['KEY'] } };
    expect(() => withSecretsOf(marked, { script: withPlain })).toThrow('becomes plain, so give the value again');
  });

  it('keeps no mark without a variable', () => {
    const job = { type: 'lts.script', script: { ...withPlain, environment: {} } };
    expect(() => checkBuiltIn(job)).toThrow('script.plain_variables[0]');
    expect(withSecretsOf(job, { script: withPlain }).script.plain_variables).toEqual([]);
  });

  it('needs no capability of workers for plain variables', () => {
    expect(demandedCapabilities(flow)).toEqual([]);
  });
});
