// System parts: javac, maven.
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.js';
import { olderRelease, Server } from '../../harness/libraries/conformance/server.js';
import { buildTimeoutMs, compileJava, javaWith } from '../../harness/libraries/jars.js';
import { Program } from '../../harness/libraries/programs.js';

it('a durable run fails on an older server before its code begins', { timeout: buildTimeoutMs }, async () => {
  olderRelease();
  const older = new Server('older');
  onTestFinished(() => older.close());
  const [classes, effects] = [join(older.folder, 'classes'), join(older.folder, 'effects')];
  for (const file of ['TestProgram.java', 'StepScript.java'])
    cpSync(join(packageRoot, 'test/features/java/programs', file), join(classes, file));
  await Promise.all([older.start(), compileJava(classes)]);
  const options = { address: older.addresses.grpc, group: 'older', effects, slots: 1, lease: 60_000 };
  const [command, ...flags] = javaWith(classes);
  await new Program(command, [...flags, 'StepScript', 'work', JSON.stringify(options)]).says('runs [steps');

  const payload = JSON.stringify({ script: [{ op: 'step', name: 'charge' }] });
  const run = older.client.run({ node_group: 'older', task_id: 'order', type: 'steps', payload });
  await expect(run).rejects.toThrow('0.25.0 or newer');
  expect(existsSync(effects)).toBe(false);
});
