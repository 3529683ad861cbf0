import type { JobInput } from '../../../../services/job-client/index.ts';
import type { Runner } from '../../../../services/task-tracker/index.ts';
import type { Application, Operator, Programs } from '../../../harness/programs/program.ts';

type Step = NonNullable<JobInput['workflow']>['steps'][number];

const step = (name: string, more: Partial<Step> = {}): Step => ({ name, job: { type: name }, ...more });

/** Returns runners whose effect is their type. The first one fails until the operator has fixed it. */
function failingFirst({ act, records }: Application, ...types: string[]): Record<string, Runner> {
  const run: Runner = ({ job }) => {
    if (job.type === types[0] && !records.has('fixed')) throw new Error('connection refused');
    return act(job.type);
  };
  return Object.fromEntries(types.map((type) => [type, run]));
}

async function repair({ submit, untilEnd, untilEffect, records, client }: Operator, after: string): Promise<void> {
  await submit();
  const { instance_id } = await untilEnd();
  await untilEffect(after);
  records.set('fixed');
  await client.retry({ node_group: 'shop', instance_id, only_failed: true });
}

export const workflowPrograms: Programs = {
  'repair-after-a-chat-message': {
    runners: (application) => failingFirst(application, 'send', 'bill', 'chat'),
    job: {
      workflow: {
        steps: [step('bill'), step('send', { after: ['bill'] }), step('chat', { on_any_failure: true, undoes: false })],
      },
    },
    operate: (operator) => repair(operator, 'chat'),
    effects: ['bill', 'chat', 'send'],
    deployAt: 'chat',
  },
  'repair-after-a-clean-up': {
    runners: (application) => failingFirst(application, 'upload', 'dump', 'tidy'),
    job: {
      workflow: {
        steps: [
          step('dump'),
          step('upload', { after: ['dump'] }),
          step('tidy', { after: [{ step: 'upload', when: 'ALWAYS' }], undoes: false }),
        ],
      },
    },
    operate: (operator) => repair(operator, 'tidy'),
    effects: ['dump', 'tidy', 'upload', 'tidy'],
    deployAt: 'upload',
  },
  'repair-of-an-optional-step': {
    runners: (application) => failingFirst(application, 'translate', 'write', 'print'),
    job: {
      workflow: {
        steps: [
          step('write'),
          step('translate', { after: ['write'], optional: true }),
          step('print', { after: ['translate'] }),
        ],
      },
    },
    operate: (operator) => repair(operator, 'print'),
    effects: ['write', 'print', 'translate', 'print'],
    deployAt: 'translate',
  },
  'alarm-with-a-long-error': {
    runners: ({ act, DoNotRetry }) => ({
      validate: () => Promise.reject(new DoNotRetry(`bad postcodes\n${'00000\n'.repeat(20_000)}`)),
      page: ({ inputs }) => act(`page ${inputs['validate']?.split('\n')[0]}`),
    }),
    job: { workflow: { steps: [step('validate'), step('page', { on_any_failure: true })] } },
    effects: ['page bad postcodes'],
    deployAt: 'page bad postcodes',
    state: 'FAILED',
  },
  'teaser-that-its-author-has-shortened': {
    runners: ({ act }) => ({
      shorten: () => 'Dear tenants… [truncated]',
      tease: ({ inputs }) => act(String(inputs['shorten'])),
    }),
    job: { workflow: { steps: [step('shorten'), step('tease', { after: ['shorten'] })] } },
    effects: ['Dear tenants… [truncated]'],
    deployAt: 'Dear tenants… [truncated]',
  },
};
