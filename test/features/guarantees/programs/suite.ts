import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../kit/eventually.ts';
import { loadLibrary, type Operator, type Program, type Programs } from '../../../harness/programs/program.ts';
import { Site } from '../../../harness/programs/site.ts';

const runners = new URL('worker.js', import.meta.url);

/** Runs all programs side by side, undisturbed and with a deployment, and compares their effects. */
export function describePrograms(programs: Programs): void {
  describe.each(['undisturbed', 'across a deployment'])('%s', (mode) => {
    let site: Site;
    const ends = new Map<string, Promise<void>>();

    beforeAll(async () => {
      site = new Site(packageRoot);
      await site.start();
      const deployment = site.recordsOf('deployment');
      if (mode !== 'undisturbed') deployment.set('planned');
      const worker = site.startWorker(runners);
      const ended = new Set<string>();
      for (const [name, program] of Object.entries(programs)) {
        const end = play(site, name, program).finally(() => ended.add(name));
        // The program's own test reports its error.
        end.catch(() => undefined);
        ends.set(name, end);
      }
      if (mode === 'undisturbed') return;
      await site.client.submit({ task_id: 'deployment', node_group: 'shop', type: 'deployment' });
      await eventually(() => deployment.has('watched'));
      for (const [name, { deployAt }] of Object.entries(programs))
        await eventually(() => ended.has(name) || site.recordsOf(name).effects.includes(deployAt), { what: name });
      await worker.stop();
      site.startWorker(runners);
    });
    afterAll(() => site.close());

    it.each(Object.entries(programs))('%s', async (name, { effects, deployAt, state = 'SUCCEEDED', warning }) => {
      await ends.get(name);
      const run = await site.untilEnd(name);
      const seen = site.recordsOf(name).effects;
      const wanted = effects.map((each) => [each].flat().toSorted());
      const grouped = wanted.map(({ length }) => seen.splice(0, length).toSorted());
      expect([...grouped, ...seen], `the run says: ${run.message}`).toEqual(wanted);
      expect(run.state, `the run says: ${run.message}`).toBe(`INSTANCE_STATE_${state}`);
      expect(effects.flat()).toContain(deployAt);
      expect((await site.warningsOf(name)).filter((text) => !warning?.test(text))).toEqual([]);
    });
  });
}

async function play(site: Site, name: string, { job, operate }: Program): Promise<void> {
  const [task, records] = [{ task_id: name, node_group: 'shop' }, site.recordsOf(name)];
  const operator: Operator = {
    ...(await loadLibrary(site.release.root)),
    client: site.client,
    records,
    task,
    submit: () => site.client.submit({ ...task, ...(!job?.workflow && { type: name }), ...job }),
    untilEnd: () => site.untilEnd(name),
    untilEffect: (effect) => eventually(() => records.effects.includes(effect), { what: `${effect} of ${name}` }),
  };
  await (operate ? operate(operator) : operator.submit());
  await operator.untilEnd();
}
