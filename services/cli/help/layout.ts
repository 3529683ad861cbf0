import { type Command, Help, Option } from 'commander';
import type { SettingDescription } from '../../../shared/config/describe-settings.ts';
import { exitCodes, type ExitMeanings, type ExitName } from '../exit-codes.ts';
import { headingOf, type Headings } from './headings.ts';

/** The parts of a help text that commander does not have. */
export interface HelpPage {
  examples: readonly string[];
  headings?: Headings;
  note?: string;
  exits?: ExitMeanings;
}

/** Maximum length of a placeholder that lists its choices. A wider column would leave no room for the descriptions. */
const maxChoicesLength = 14;

/** Gives a command its help: usage, examples, options under headings and exit codes, wrapped to the terminal. */
export function setHelp(command: Command, page: HelpPage): Command {
  return command.configureHelp({
    minWidthToWrap: 20,
    groupItems: (_all, visible, plainHeading) => grouped(visible, page.headings ?? {}, plainHeading),
    subcommandTerm: (each) => each.name(),
    formatHelp: (_command, helper) => format(command, helper, page),
  });
}

/** Returns the placeholder and the description of a setting's option. */
export function optionTexts(setting: SettingDescription): { word: string; description: string } {
  const { word, description, isSwitch } = setting;
  const fallback = setting.default && !isSwitch ? ` Default: ${setting.default}.` : '';
  if (word.length <= maxChoicesLength || !word.includes('|')) return { word, description: description + fallback };
  return { word: 'choice', description: `${description}${fallback} One of: ${word.replaceAll('|', ', ')}.` };
}

function grouped<Item extends Command | Option>(
  items: Item[],
  headings: Headings,
  plainHeading: (item: Item) => string,
): Map<string, Item[]> {
  const groups = new Map<string, Item[]>(Object.keys(headings).map((heading) => [`${heading}:`, []]));
  for (const item of items) {
    const key = item instanceof Option ? item.attributeName() : item.name();
    const own = headingOf(key, headings);
    const heading = own === undefined ? plainHeading(item) : `${own}:`;
    groups.getOrInsert(heading, []).push(item);
  }
  return groups;
}

function format(command: Command, helper: Help, { examples, note, exits = {} }: HelpPage): string {
  const width = helper.helpWidth ?? 80;
  const [usage, description, ...lists] = Help.prototype.formatHelp
    .call(helper, command, helper)
    .trimEnd()
    .split('\n\n');
  const codes = Object.entries(exits)
    .map(([name, meaning]) => ({ code: exitCodes[name as ExitName].code, meaning }))
    .toSorted((a, b) => a.code - b.code);
  const exitLines = codes.map(({ code, meaning }) => helper.formatItem(String(code).padStart(3), 3, meaning, helper));
  const sections = [
    usage,
    description,
    ['Examples:', ...examples.map((example) => wrappedCommand(example, width))].join('\n'),
    ...lists,
    note && helper.boxWrap(note, width),
    codes.length > 0 && ['Exit codes:', ...exitLines].join('\n'),
  ];
  return `${sections.filter(Boolean).join('\n\n')}\n`;
}

/** Breaks a command outside of quotes, and not between an option and its value, so that a shell still reads it. */
function wrappedCommand(example: string, width: number): string {
  const lines = [' '];
  for (const [piece] of example.matchAll(/(?:--[\w-]+ (?!--))?(?:'[^']*'|"[^"]*"|\S)+/g)) {
    const longer = `${lines.at(-1)} ${piece}`;
    if (longer.length + 2 > width) lines.push(`    ${piece}`);
    else lines[lines.length - 1] = longer;
  }
  return lines.join(' \\\n');
}
