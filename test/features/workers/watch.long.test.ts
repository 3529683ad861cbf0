// System parts: none.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { taskOf } from '../../kit/fake-tracker-for-workers.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { cleanUp, fakeTracker, folder } from '../../kit/worker.ts';

afterEach(cleanUp);

const runners = `import { greeting } from './greeting.js';
enum Mark { Loud = '!' }
const greet = (): string => greeting + Mark.Loud;
export const runners = { main: greet, thread: { run: greet, thread: true } };`;

/** Writes an application in TypeScript, and returns the function that changes its greeting. */
function writeApplication(root: string, type: string): (text: string) => void {
  const setGreeting = (text: string): void =>
    writeFileSync(join(root, 'greeting.ts'), `export const greeting: string = '${text}';`);
  writeFileSync(join(root, 'package.json'), JSON.stringify({ type }));
  writeFileSync(join(root, 'runners.ts'), runners);
  setGreeting('hello');
  return setGreeting;
}

function startWorker(root: string, ...more: string[]): ServiceProcess {
  const args = ['task-tracker', '--group', 'g', '--runners', 'runners.ts', ...more];
  const worker = new ServiceProcess(args, {}, packageRoot, root);
  onTestFinished(async () => {
    await worker.stop();
  });
  return worker;
}

it.each(['module', 'commonjs'])(
  'runners in TypeScript of a %s package run, and restart after a change',
  async (type) => {
    const [root, tracker] = [folder(), await fakeTracker()];
    const setGreeting = writeApplication(root, type);
    mkdirSync(join(root, 'node_modules'));
    symlinkSync(join(packageRoot, 'node_modules/tsx'), join(root, 'node_modules/tsx'));
    const worker = startWorker(root, '--trackers', tracker.address, '--watch');
    const greetings = async (starts: number): Promise<unknown[]> => {
      await eventually(() => tracker.sessions.length === starts && tracker.session.granted > 0);
      const before = tracker.results.length;
      tracker.session.tasks([taskOf({ type: 'main' }), taskOf({ type: 'thread' })]);
      await eventually(() => tracker.results.length === before + 2);
      return tracker.results.slice(before).map(({ message }) => message);
    };
    expect(await greetings(1)).toEqual(['hello!', 'hello!']);
    setGreeting('good day');
    expect(await greetings(2)).toEqual(['good day!', 'good day!']);
    expect(await worker.stop()).toBe(0);
    expect(worker.logged('process.stopped')).toHaveLength(2);
  },
);

it('TypeScript that Node.js cannot load is refused with the remedy', async () => {
  const root = folder();
  writeApplication(root, 'module');
  const worker = startWorker(root);
  expect(await worker.exited()).toBe(78);
  expect(worker.output).toMatch(/npm install tsx.*enums/);
});
