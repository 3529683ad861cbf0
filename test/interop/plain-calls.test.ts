// System parts: grpcurl.
import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systemPart } from '../kit/system-parts.js';
import { GrpcurlCall } from './grpcurl-call.js';
import { startTrackerAndGateway, type TrackerAndGateway } from './tracker-and-gateway.js';

let services: TrackerAndGateway;
beforeAll(async () => {
  services = await startTrackerAndGateway();
});
afterAll(() => services.stop());

const names = { task_id: 't', node_group: 'g' };

describe.each(['gatewayAddress', 'trackerAddress'] as const)('an error at the %s', (node) => {
  it.each([
    ['job.retry_policy.delay', 'JobService/SubmitJob', { job: { ...names, retry_policy: { delay: -1 } } }],
    ['job.cron_expression', 'JobService/SubmitJob', { job: { ...names, cron_expression: 'soon' } }],
    [
      'job.workflow.steps[0].job.max_retry_times',
      'JobService/SubmitJob',
      { job: { ...names, type: 'lts.workflow', workflow: { steps: [{ name: 'a', job: { max_retry_times: -5 } }] } } },
    ],
    ['page_token', 'AdminService/ListInstances', { page_token: 'x' }],
    ['submit_node_group', 'FeedbackService/WatchResults', { submit_node_group: '/' }],
  ])('shows grpcurl the field %s', async (field, method, request) => {
    const text = await new GrpcurlCall(services[node], method, request).output(67);
    expect(text).toMatch(/google.rpc.ErrorInfo.*"reason": "\w*INVALID.*google.rpc.BadRequest/s);
    expect(text).toContain(`"field": "${field}"`);
  });

  it('has only a reason if no field is wrong', async () => {
    const text = await new GrpcurlCall(services[node], 'AdminService/GetInstance', names).output(69);
    expect(text).toContain('"reason": "INSTANCE_NOT_FOUND"');
    expect(text).not.toContain('BadRequest');
  });

  it('has types that reflection knows', () => {
    const args = ['-plaintext', services[node], 'describe', 'google.rpc.BadRequest'];
    expect(execFileSync(systemPart('grpcurl'), args, { encoding: 'utf8' })).toContain('field_violations = 1');
  });
});
