// The examples of the guide in Python, Java and Go.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readJournal } from '../../../shared/workflow/journal.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../harness/libraries/jars.ts';
import { Program, python } from '../../harness/libraries/programs.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { go } from '../../kit/go.ts';
import { blocksOf } from '../../rules/blocks.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

/** Saves the examples of a language, with groups that only this language has. Returns their folder and their paths. */
function save(language: string): { folder: string; files: string[] } {
  const folder = join(suite.folder, language);
  mkdirSync(folder);
  const blocks = blocksOf('docs/guides/durable-steps.md').filter((block) => block.language === language);
  const files = blocks.map(({ file = '', text }) => {
    const here = text
      .replaceAll(/"(orders|carts)"/g, `"$1-${language}"`)
      .replace('127.0.0.1:7400', suite.address)
      .replace('App(Client()', `App(Client("${suite.consoleUrl}")`)
      .replace('package shop', 'package main');
    writeFileSync(join(folder, file), here);
    return join(folder, file);
  });
  return { folder, files };
}

const goMain = `package main

import (
	"context"
	"os"

	"light-task-scheduler/lts"
)

func main() {
	client, _ := lts.NewClient(os.Args[1], lts.ClientOptions{})
	orders, carts := lts.NewWorker(client, "orders-go", lts.WorkerOptions{}), lts.NewWorker(client, "carts-go", lts.WorkerOptions{})
	lts.Define[string]("orders-go", "order").HandleDurable(orders, order)
	lts.Define[string]("carts-go", "cart").Returns[string]().HandleDurable(carts, cart)
	go orders.Run(context.Background())
	carts.Run(context.Background())
}
`;

const startWorkers: Record<string, () => Promise<unknown>> = {
  python: async () => {
    const { folder, files } = save('python');
    await python('-c', 'import ast, sys\nfor path in sys.argv[1:]: ast.parse(open(path).read())', ...files).result();
    const start = (module: string): string =>
      `import runpy, sys\nsys.path.append(${JSON.stringify(folder)})\nsys.argv[1:] = ['${module}:app']\nrunpy.run_module('light_task_scheduler', run_name='__main__')`;
    return ['saga', 'cart'].map((module) => python('-c', start(module)));
  },
  java: async () => {
    const { folder } = save('java');
    await compileJava(folder);
    const [command, ...words] = javaWith(folder);
    return ['Saga', 'Cart'].map((main) => new Program(command, [...words, main]));
  },
  go: async () => {
    const { folder, files } = save('go');
    writeFileSync(join(folder, 'main.go'), goMain);
    await go('build', '-race', '-o', join(folder, 'shop'), join(folder, 'main.go'), ...files);
    return new Program(join(folder, 'shop'), [suite.address]);
  },
};

/** Runs a subcommand of `lts job` for a task. */
const job = (command: string, group: string, task: string, ...words: string[]): Promise<string> =>
  suite.lts('job', command, '--group', group, '--task-id', task, ...words);

it.each(Object.entries(startWorkers))(
  'in %s, a packed order ships, a withdrawn one is refunded, and a cart reserves its items',
  async (language, start) => {
    await start();
    const [orders, carts] = [`orders-${language}`, `carts-${language}`];
    const submit = (node_group: string, task_id: string, type: string): Promise<string> =>
      suite.submit(task_id, { node_group, type, ...(language === 'go' && { payload: `"${task_id}"` }) });
    const stepsOf = async (node_group: string, task_id: string): Promise<string[]> => {
      const { run_state: state } = await suite.client.get({ node_group, task_id });
      const entries = readJournal(state?.checkpoint)?.entries ?? [];
      return entries.filter(({ signals }) => signals === undefined).map(({ name }) => name);
    };

    const packed = await submit(orders, 'packed', 'order');
    await job('signal', orders, 'packed', 'packed');
    // A signal that arrives during an attempt wakes the run once more, and "run now" does nothing while that replay runs.
    await eventually(async () => {
      const run = await suite.client.get({ instance_id: packed });
      return run.message.includes('delivery') && stateOf(run) === 'WAITING' && run.due_at > Date.now() + 86_400_000;
    });
    await job('run-now', orders, 'packed');
    expect(stateOf(await suite.ended(packed))).toBe('SUCCEEDED');
    expect(await stepsOf(orders, 'packed')).toEqual(['charge', 'ship', 'review']);

    const withdrawn = await submit(orders, 'withdrawn', 'order');
    await job('signal', orders, 'withdrawn', 'withdrawn');
    expect(stateOf(await suite.ended(withdrawn))).toBe('FAILED');
    expect(await stepsOf(orders, 'withdrawn')).toEqual(['charge', 'refund']);

    const cart = await submit(carts, 'cart-7', 'cart');
    for (const name of ['item', 'item', 'checkout']) await job('message', carts, 'cart-7', name, '--value', 'tea');
    expect((await suite.ended(cart)).message).toContain('2 items');
    expect(await stepsOf(carts, 'cart-7')).toEqual(['reserve 0', 'reserve 1']);
  },
  buildTimeoutMs,
);
