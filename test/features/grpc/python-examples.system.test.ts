import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ServiceProcess } from '../../kit/service-process.ts';
import { allBlocks } from '../../rules/blocks.ts';
import { PythonStubs } from '../../harness/protocol/python-program.ts';

const examples = allBlocks.filter(({ notRun, language }) => notRun === undefined && language === 'python');
let stubs: PythonStubs;
let suite: ServiceProcess;

beforeAll(() => {
  stubs = new PythonStubs();
  const addresses = ['--listen', '--tracker-listen', '--console-listen'].flatMap((option) => [option, '127.0.0.1:0']);
  suite = new ServiceProcess(['standalone', ...addresses, '--data-dir', join(stubs.folder, 'data')]);
});

afterAll(async () => {
  await suite.stop();
  stubs.remove();
});

it.each(examples)('the Python example of $page runs', async ({ file = '', text }) => {
  const path = join(stubs.folder, file);
  writeFileSync(path, text.replaceAll('127.0.0.1:7400', await suite.address()));
  const program = stubs.start(path, []);
  expect({ code: await program.exited(), output: program.output }).toEqual({
    code: 0,
    output: expect.stringMatching(/./),
  });
});
