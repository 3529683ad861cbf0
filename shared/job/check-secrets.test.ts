import { expect, it } from 'vitest';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { withoutSecrets } from './built-in-jobs.ts';
import { checkJob } from './check-job.ts';

const reference = '{{secret.pay}}';
const script = { program: 'sh', environment: { A: reference } };
const jobOf = (job: Job): Job => checkJob({ task_id: 't', node_group: 'g', secrets: ['pay'], ...job });

it.each<[Job, string]>([
  [{ type: 'bill' }, 'only scripts and calls can have secrets'],
  [{ workflow: { steps: [{ name: 'a', job: { script } }] } }, 'give them to the steps'],
  [{ script, secrets: ['pay', 'pay'] }, 'give each name once'],
  [{ script, secrets: ['my pay'] }, 'give 1 to 64 of'],
  [{ script, secrets: Array.from({ length: 17 }, (_, at) => `s${at}`) }, 'at most 16'],
  [{ script, secrets: ['tax'] }, 'secrets lacks pay'],
  [{ script: { ...script, arguments: [reference] } }, 'a part of script.arguments'],
  [{ script: { ...script, text: `echo ${reference}` } }, 'a part of script.text'],
  [{ web_call: { url: `https://${reference}.shop.example/` } }, 'the host or fragment'],
  [{ web_call: { url: `https://shop.example/#${reference}` } }, 'the host or fragment'],
  [{ web_call: { url: 'https://shop.example/' }, payload: reference }, 'nothing uses it'],
  [{ script: { program: 'sh', environment: { A: '${{ secrets.pay }}' } } }, 'nothing uses it; write {{secret.pay}} in'],
  [{ secrets: [], workflow: { steps: [{ name: 'a', job: { script, secrets: ['tax'] } }] } }, 'secrets lacks pay'],
])('refuses %j', (job, rule) => {
  expect(() => jobOf(job)).toThrow(rule);
});

it('leaves braces alone in a job without secrets', () => {
  const job = { secrets: [], script: { ...script, arguments: [reference] } };
  expect(jobOf(job)).toMatchObject(job);
});

it('lists show a reference, unless the value has more than a scheme beside it', () => {
  const headers = {
    A: reference,
    B: `Bearer ${reference}`,
    C: `user:hunter2 ${reference}`,
    D: `${reference}\nhunter2`,
  };
  expect(withoutSecrets({ web_call: { headers } }).web_call.headers).toEqual({
    ...headers,
    C: '(hidden)',
    D: '(hidden)',
  });
});
