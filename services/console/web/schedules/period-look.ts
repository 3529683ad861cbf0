import type { IconName } from '../components/icon.tsx';
import type { Period } from '../state/calls.ts';
import { changeTexts } from '../texts/change-texts.ts';

const looks: Readonly<Record<string, readonly [colour: string, icon: IconName]>> = {
  done: ['succeeded', 'check'],
  live: ['executing', 'play'],
  failed: ['failed', 'cross'],
  half_done: ['failed', 'ready'],
  missing: ['missed', 'ban'],
};

/** Returns the colour, icon and word for the state of a period. */
export function lookOfPeriod({ state = '' }: Period): { colour: string; icon: IconName; word: string } {
  const [colour, icon] = looks[state] ?? ['waiting', 'more'];
  return { colour, icon, word: changeTexts.periodStates[state] ?? state };
}
