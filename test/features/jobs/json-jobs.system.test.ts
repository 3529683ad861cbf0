import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { jobFromRecord } from '../../../services/cli/job-input/job-from-record.ts';
import { unaryMethods } from '../../../shared/json-api/methods.ts';
import { parseRequest } from '../../../shared/json-api/parse-request.ts';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { newId } from '../../../shared/ids.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { withShorthands } from '../../../shared/job/library/shorthands.ts';
import { allBlocks } from '../../rules/blocks.ts';

const { path, requestDeserialize } = contract.JobService.service.SubmitJob;
const name = { task_id: 't', node_group: 'g', instance_id: newId() };

function byJson(text: string): Job__Output {
  const bytes = unaryMethods.get(path)?.encode(parseRequest(`{"job":${text}}`)) ?? Buffer.alloc(0);
  return decodeJob(encodeJob(requestDeserialize(bytes).job ?? {}));
}

it('the JSON API reads each job of the manual as a file does', () => {
  const jobs = allBlocks
    .filter(({ language, text }) => language === 'yaml' && /^jobs:/m.test(text))
    .flatMap(({ text }) => (parse(text, { merge: true }) as { jobs: object[] }).jobs);
  expect(jobs.length).toBeGreaterThan(10);
  const times = {
    trigger_time: '2031-01-01T08:00:00+08:00',
    data_period: { from: '2030-01-01T00:00:00Z', until: 2e12 },
  };
  for (const job of [...jobs, { ...times, payload_text: 'Berlin' }]) {
    const text = JSON.stringify({ ...name, ...job });
    expect(byJson(text)).toEqual(decodeJob(encodeJob(jobFromRecord({ place: text, read: () => JSON.parse(text) }))));
  }
});

it.each([
  { delay: '90s' },
  { repeat_interval: '1h' },
  { placement: { resources: { gpu: 0.5 } }, ext_params: { payload_json: 'a text' } },
])('the JSON API reads %j as the client does', (fields) => {
  const job = { ...name, ...fields };
  expect(byJson(JSON.stringify(job))).toEqual(decodeJob(encodeJob(checkJob(withShorthands(job)))));
});

it.each([
  ['{"p": 1.0, "10": 1e2, "2": [-0.0, {"payload_json": null}]}', '{"p":1.0,"10":1e2,"2":[-0.0,{"payload_json":null}]}'],
  [String.raw`"\u4e2d \" }"`, String.raw`"中 \" }"`],
  ['null', 'null'],
])('payload_json %s keeps its numbers and its order', (sent, stored) => {
  expect(byJson(`{"payload_json" : ${sent}, "type": "x"}`).payload.toString()).toBe(stored);
});

it('a time without a zone is refused with its cause', () => {
  expect(() => byJson('{"trigger_time":"2031-01-01T08:00:00"}')).toThrow('give the time and its zone');
});

it('a written repeat_count of 0 does not become a schedule without end', () => {
  expect(() => byJson('{"repeat_interval":"1h","repeat_count":0}')).toThrow('how many runs');
  expect(byJson('{"repeat_interval":"0","repeat_count":0}').repeat_count).toBe(0);
});

it('a repeat_interval without a count repeats without end in a file too, and a written 0 is refused', () => {
  const byFile = (more: object): ReturnType<typeof jobFromRecord> =>
    jobFromRecord({
      place: 'line 1',
      read: () => ({ task_id: 'sync', node_group: 'etl', repeat_interval: '15m', ...more }),
    });
  expect([byFile({}).repeat_count, byFile({ repeat_count: '3' }).repeat_count]).toEqual([-1, 3]);
  expect(() => byFile({ repeat_count: 0 })).toThrow('how many runs');
});
