import { blocksOf } from '../../rules/blocks.ts';
import { readPage } from '../../rules/pages.ts';

const page = 'docs/guides/getting-started.md';

/** The first program of the manual, and what it prints. */
export const firstProgram = {
  text: blocksOf(page).find(({ file }) => file === 'hello.mjs')?.text ?? '',
  output: 'INSTANCE_STATE_SUCCEEDED hello Ada\n',
};

/** Returns the first shell block of a page that has this text. */
export function commandsWith(name: string, text: string): string {
  const block = blocksOf(name).find((each) => each.language === 'sh' && each.text.includes(text));
  if (block === undefined) throw new Error(`${name} has no commands with ${text}`);
  return block.text;
}

/** Returns the commands with which Getting started adds the package to a project. */
export function installCommands(manager: string): string {
  if (manager === 'npm') return commandsWith(page, 'npm install');
  const command = new RegExp(`^\\| ${manager} \\| \`(.+?)\``, 'm').exec(readPage(page))?.[1];
  if (command === undefined) throw new Error(`${page} has no row for ${manager}`);
  return command;
}
