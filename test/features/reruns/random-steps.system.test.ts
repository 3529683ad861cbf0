/**
 * Concurrent branches of a durable run add parts in three phases, each from the results of the one before. With stopped and
 * killed workers, errors and retries, each part must run once, and each branch must count all of its parts.
 */
import { expect, it, onTestFinished } from 'vitest';
import { DoNotRetry, durable, type DurableContext, type Runners } from '../../../services/task-tracker/index.ts';
import { sized } from '../../kit/sized.ts';
import { Random } from '../../simulation/random.ts';
import { task } from '../../harness/played/payouts.ts';
import { type Host, minuteMs, Stage } from '../../harness/played/stage.ts';
import { startFaultyWorker } from './phases.ts';

const faults = ['none', 'none', 'abort', 'kill', 'tracker', 'error', 'error', 'refusal'] as const;
const regions = ['eu', 'us', 'asia'];
/** The scope of a step within a branch. */
const shapes = ['branch', 'nothing', 'phase'] as const;
const disturbedMinutes = 20;

async function effectsOf(seed: number): Promise<string[]> {
  const random = new Random(seed);
  const effects: string[] = [];
  let fault: (typeof faults)[number] = 'none';
  const strikes = (kind: typeof fault): boolean => fault === kind && random.next() < 0.5;

  const options = { retries: 1 + (seed % 3), delay: 1_000 };
  const shapeOf = new Map(regions.map((region) => [region, shapes[seed % 5] ?? random.pick(shapes)]));

  const bill = (host: Host, context: DurableContext, region: string): Promise<number> => {
    const inStep = <T>(shape: string, name: string, work: () => Promise<T>): Promise<T> => {
      const slowWork = async (): Promise<T> => {
        if (random.next() < 0.3) await host.spend(minuteMs);
        return work();
      };
      return shapeOf.get(region) === shape ? (context.step(name, slowWork, options) as Promise<T>) : work();
    };
    const phase = async (label: string, inputs: string[]): Promise<string[]> => {
      const parts = inputs.map((input) => ({ type: 'work', name: `${input}-${label}` }));
      const names = inputs.filter((input) => input !== region);
      for await (const { name, succeeded } of (await context.runParts(region + label, parts)).results()) {
        if (!succeeded) throw new DoNotRetry('parts have failed');
        names.push(name);
      }
      if (strikes('error')) throw new Error('the database is down');
      return names;
    };
    return inStep('branch', region, async () => {
      let inputs = [region];
      for (const label of ['usage', 'charge', 'mail'])
        inputs = await inStep('phase', region + label, () => phase(label, inputs));
      return inputs.length;
    });
  };
  const optionsOf = (host: Host): { runners: Runners } => ({
    runners: {
      work: async ({ signal, job }) => {
        if (!(await host.spend(minuteMs)) || signal.aborted) throw new Error('stopped');
        if (strikes('refusal')) throw new DoNotRetry('the bank refuses');
        effects.push(job.taskId);
      },
      month: durable(async (context) => {
        const counts = await Promise.all(regions.map((region) => bill(host, context, region)));
        await context.addParts([{ type: 'work', name: `total-${counts.join()}` }]);
      }),
    },
  });

  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const { client } = stage;
  const inject = await startFaultyWorker(stage, optionsOf);
  await stage.during(client.submit({ ...task, type: 'month', max_lost: 50 }));
  for (let minute = 0; minute < 100; minute++) {
    fault = minute < disturbedMinutes ? random.pick(faults) : 'none';
    await inject(fault);
    await stage.advance(minuteMs);
    const { state, message, instance_id: id } = await stage.during(client.get(task));
    if (state === 'INSTANCE_STATE_SUCCEEDED') return effects.toSorted();
    expect(message).not.toMatch(/goes on without/);
    if (state === 'INSTANCE_STATE_FAILED')
      await stage.during(client.retry({ node_group: 'a', instance_id: id, only_failed: true, force: true }));
  }
  throw new Error('the run has not succeeded');
}

it.each(Array.from({ length: sized(12, 200) }, (_, seed) => seed))('the steps of seed %i charge once', async (seed) => {
  const ends = ['usage', 'usage-charge', 'usage-mail', 'usage-charge-mail'];
  const parts = regions.flatMap((region) => ends.map((end) => `${region}-${end}`));
  expect(await effectsOf(seed)).toEqual([...parts, 'total-4,4,4'].toSorted());
});
