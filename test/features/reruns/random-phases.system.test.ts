/**
 * A runner or its hooks add parts in phases, each from the results of the one before. With stopped and killed workers, errors
 * and retries of the failed parts, they must have the effects of an undisturbed run.
 */
import { expect, it, onTestFinished } from 'vitest';
import { DoNotRetry, type EndedParts, type RunnerContext, type Runners } from '../../../services/task-tracker/index.ts';
import { sized } from '../../kit/sized.ts';
import { Random } from '../../simulation/random.ts';
import { task } from '../../harness/played/payouts.ts';
import { type Host, minuteMs, Stage } from '../../harness/played/stage.ts';
import { startFaultyWorker } from './phases.ts';

const faults = ['none', 'none', 'abort', 'kill', 'tracker', 'error', 'refusal'] as const;
const shapes = ['plain', 'saving', 'after', 'hooks'] as const;
const disturbedMinutes = 14;

async function effectsOf(seed: number, isDisturbed: boolean): Promise<string[]> {
  const random = new Random(seed);
  const shape = shapes[seed % shapes.length];
  const nests = random.next() < 0.3;
  const effects: string[] = [];
  let fault: (typeof faults)[number] = 'none';

  const payloadsOf = async ({ failed, results }: EndedParts): Promise<string[]> => {
    if (failed > 0) throw new DoNotRetry('parts have failed');
    const payloads: string[] = [];
    for await (const { result } of results()) if (result !== '') payloads.push(result);
    if (fault === 'error') throw new Error('the database is down');
    return payloads.toSorted();
  };
  const phase = async (context: RunnerContext, label: string, inputs: string[]): Promise<string[]> => {
    const parts = inputs.map((input) => `${label}-${input}`);
    const type = nests ? 'region' : 'work';
    return payloadsOf(
      await context.runParts(
        label,
        parts.map((name) => ({ name, type, payload: name })),
      ),
    );
  };
  const bill = async (context: RunnerContext, inputs: string[]): Promise<void> => {
    const usage = await phase(context, 'usage', inputs);
    effects.push(`close ${(await phase(context, 'charge', usage)).join()}`);
  };
  const optionsOf = (host: Host): { runners: Runners } => {
    const work = async ({ signal }: RunnerContext, name: string): Promise<string> => {
      if (!(await host.spend(2 * minuteMs)) || signal.aborted) throw new Error('stopped');
      if (fault === 'refusal' && random.next() < 0.5) throw new DoNotRetry('the bank refuses');
      effects.push(name);
      return name;
    };
    const hooks = {
      run: (context: RunnerContext) => work(context, `shard${context.shard.index}`),
      after: async (context: RunnerContext, ended: EndedParts) => bill(context, await payloadsOf(ended)),
    };
    return {
      runners: {
        work: (context) => work(context, context.job.text()),
        region: async ({ addParts, job }) => {
          await addParts([{ type: 'work', payload: job.text(), name: `in-${job.text()}` }]);
        },
        plain: (context) => bill(context, ['a', 'b']),
        saving: (context) => context.save('begun').then(() => bill(context, ['a', 'b'])),
        after: hooks,
        hooks: { ...hooks, before: (context) => phase(context, 'prepare', ['p']).then(() => undefined) },
      },
    };
  };

  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const { client } = stage;
  const inject = await startFaultyWorker(stage, optionsOf);
  const sharding = shape === 'after' || shape === 'hooks' ? { count: 2 } : null;
  const limits = { max_retry_times: 50, max_lost: 50, retry_policy: { delay: 1_000 } };
  await stage.during(client.submit({ ...task, ...limits, type: shape ?? '', ...(sharding && { sharding }) }));
  for (let minute = 0; minute < 100; minute++) {
    fault = isDisturbed && minute < disturbedMinutes ? random.pick(faults) : 'none';
    await inject(fault);
    await stage.advance(minuteMs);
    const { state, instance_id: id } = await stage.during(client.get(task));
    if (state === 'INSTANCE_STATE_SUCCEEDED') break;
    if (state === 'INSTANCE_STATE_FAILED')
      await stage.during(client.retry({ node_group: 'a', instance_id: id, only_failed: true }));
  }
  return effects.toSorted();
}

it.each(Array.from({ length: sized(12, 300) }, (_, seed) => seed))('the phases of seed %i run once', async (seed) => {
  const expected = await effectsOf(seed, false);
  expect(expected.filter((effect) => effect.startsWith('close '))).toHaveLength(1);
  expect(await effectsOf(seed, true)).toEqual(expected);
});
