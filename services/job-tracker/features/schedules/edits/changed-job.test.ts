import { describe, expect, it } from 'vitest';
import type { Job, Job__Output } from '../../../../../shared/grpc/generated/lts/v1/Job.ts';
import { decodeJob, encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { secretsOf, withoutSecrets } from '../../../../../shared/job/built-in-jobs.ts';
import { changedJob } from './changed-job.ts';

const decoded = (job: Job): Job__Output => decodeJob(encodeJob(job));
const web = { web_call: { url: 'https://api.example.com/run', headers: { Authorization: 'real' } } };
const grpc = { grpc_call: { address: 'api.example.com:443', method: 'a.B/C', metadata: { key: 'real' } } };
const text = { script: { program: 'bash', text: 'report', environment: { TOKEN: 'real' } } };
const command = { script: { program: 'bash', arguments: ['-c', 'report'], environment: { TOKEN: 'real' } } };
const inStep = (job: Job): Job => ({ workflow: { steps: [{ name: 'load', job }] } });

/** The stored values after one member has changed in each way that a caller has, or the messages of the refusals. */
function outcomes(job: Job, member: string, value: unknown): string[] {
  const [kind] = Object.keys(job) as ['script'];
  const listed = withoutSecrets(job);
  const sentBack = { [kind]: { ...listed[kind], [member]: value } };
  const ways: [Job, Job, string[]][] = [
    [job, { [kind]: { [member]: value } }, [`${kind}.${member}`]],
    [job, sentBack, [kind]],
    [inStep(job), inStep(sentBack), ['workflow']],
  ];
  return ways.map(([before, change, fields]) => {
    try {
      return [...secretsOf(changedJob(decoded(before), decoded(change), fields).job).values()].join();
    } catch (error) {
      return (error as Error).message;
    }
  });
}

describe('a hidden value', () => {
  it.each([
    [web, 'url', 'https://API.example.com:443/other?day=1'],
    [web, 'method', 'PUT'],
    [grpc, 'method', 'a.B/D'],
    [text, 'arguments', ['monday']],
    [command, 'encoding', 'gbk'],
  ])('of %j stays when %s becomes %j', (job, member, value) => {
    expect(outcomes(job, member, value)).toEqual(['real', 'real', 'real']);
  });

  it.each([
    [web, 'url', 'https://other.example.com/run'],
    [web, 'url', 'http://api.example.com/run'],
    [web, 'url', 'https://api.example.com:8443/run'],
    [web, 'headers', { Authorization: '(hidden)', host: 'other.example.com' }],
    [grpc, 'address', 'other.example.com:443'],
    [grpc, 'plain_text', true],
    [text, 'text', 'env'],
    [text, 'program', 'python3'],
    [command, 'arguments', ['-c', 'env']],
    [command, 'folder', '/tmp'],
  ])('of %j must be given again when %s becomes %j', (job, member, value) => {
    expect(outcomes(job, member, value)).toEqual(
      Array(3).fill(expect.stringMatching(/changes, so give the value again$/)),
    );
  });

  it('does not follow its step into another group, also in an inner workflow', () => {
    for (const job of [web, inStep(web)]) {
      const moved = decoded(inStep({ ...withoutSecrets(job), node_group: 'other' }));
      expect(() => changedJob(decoded(inStep(job)), moved, [])).toThrow('the group changes');
    }
  });

  it('can be replaced together with its address', () => {
    const change = { web_call: { url: 'https://other.example.com/run', headers: { Authorization: 'new' } } };
    expect(changedJob(decoded(web), decoded(change), []).job).toMatchObject(change);
  });
});
