// Needs Linux or macOS: it runs sh.
import { execFileSync } from 'node:child_process';
import type { Command } from 'commander';
import { expect, it } from 'vitest';
import { loadClientCommands } from '../commands/client-commands.ts';
import { serviceCommands } from '../commands/service/commands.ts';
import { storeCommands } from '../commands/store/commands.ts';
import { createProgram } from '../program.ts';

const { clientCommands, nouns } = await loadClientCommands();

const tables = { version: '1.2.3', clientCommands, nouns, services: serviceCommands, storeCommands };
const withChildren = (command: Command): Command[] => [command, ...command.commands.flatMap(withChildren)];
const newProgram = (): Command => createProgram(tables, () => undefined);
const helps = withChildren(newProgram()).map((each) =>
  each.configureOutput({ getOutHelpWidth: () => 80 }).helpInformation(),
);

/** Returns the command that the words select, after commander has accepted their options and arguments. */
function parsed(words: string[]): string {
  const program = newProgram();
  let name = '';
  for (const each of withChildren(program).filter(({ commands }) => commands.length === 0))
    each.action(() => void (name = `${each.parent?.name()} ${each.name()}`));
  program.parse(words, { from: 'user' });
  return name;
}

it('each help begins with examples, fits 80 columns, and has at most 25 entries under a heading', () => {
  for (const help of helps) {
    const sections = help.split('\n\n');
    expect(sections[2]).toMatch(/^Examples:\n {2}.*lts /);
    expect(help.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(sections.filter((section) => section.split(/^ {2}\S/m).length > 26)).toEqual([]);
  }
});

const helpOf = (name: string): string => helps.find((help) => help.startsWith(`Usage: lts ${name} [`)) ?? '';
const exitsOf = (name: string): string =>
  helpOf(name)
    .split('\nExit codes:\n')[1]
    ?.replaceAll(/\n {7}/g, ' ') ?? '';

it('lts job submit shows the everyday options in its first 30 lines', () => {
  const screen = helpOf('job submit').split('\n').slice(0, 30).join('\n');
  const flags = ['task-id', 'group', 'type', 'payload', 'json', 'delay', 'max-retry-times', 'cron', 'wait'];
  expect(flags.filter((flag) => !screen.includes(`\n  --${flag} `))).toEqual([]);
});

it.each([
  ['job submit', [0, 1, 2, 4, 5, 124, 130]],
  ['job get', [0, 1, 2, 3, 4, 5, 124]],
  ['schedule trigger', [0, 1, 2, 3, 4, 5, 124, 130]],
  ['import quartz', [0, 1, 2]],
  ['config', [0, 1, 2, 78]],
  ['job-tracker', [0, 1, 2, 70, 78]],
])('lts %s lists the exit codes %j', (name, codes) => {
  expect(
    exitsOf(name)
      .match(/^ *\d+/gm)
      ?.map(Number),
  ).toEqual(codes);
});

it('a meaning of an exit code stands only in the help of the commands that it concerns', () => {
  const names = [
    ...clientCommands.map(({ path }) => path.join(' ')),
    ...storeCommands.map(({ name }) => `store ${name}`),
  ];
  const saying = (text: string): string[] => names.filter((name) => exitsOf(name).includes(text));
  expect(saying('--wait')).toEqual(
    clientCommands.filter(({ options }) => 'wait' in options).map(({ path }) => path.join(' ')),
  );
  expect(saying('left out times')).toEqual(['schedule backfill']);
  expect(saying('The store has problems')).toEqual(['store check']);
});

it('each command has a heading', () => {
  expect(helps[0]).toMatch(/\nCommands:\n {2}help .*\n\n/);
});

it('the examples are valid commands, as a shell splits them', () => {
  const examples = helps.flatMap(
    (help) => (help.split('\n\n')[2] ?? '').match(/\blts (?:\\\n|'[^']*'|[^\n|<>])*/g) ?? [],
  );
  const script = ['set -f', `lts() { printf '%s\\t' "$@"; echo; }`, ...new Set(examples)].join('\n');
  const lines = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\t\n').filter(Boolean);
  expect(lines.length).toBeGreaterThan(clientCommands.length);
  for (const line of lines.filter((each) => !each.endsWith('--help'))) expect(parsed(line.split('\t'))).not.toBe('');
});
