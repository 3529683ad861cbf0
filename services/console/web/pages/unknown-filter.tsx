import type { JSX } from 'preact';
import { failureStates } from '../../../../shared/job/run-states.ts';
import { parseDuration } from '../../../../shared/time/duration.ts';
import { choiceNames, spans, timeOf } from '../components/run-filters.tsx';
import { addressOf, type Route, route } from '../state/address.ts';
import { t } from '../texts/texts.ts';
import { scheduleChoices } from '../schedules/choices.ts';

type Check = (value: string) => boolean;

const among =
  (names: readonly string[]): Check =>
  (value) =>
    names.includes(value);
const isTime: Check = (value) => /^\d{4,6}-\d\d-\d\dT\d\d:\d\d(:\d\d)?$/.test(value) && timeOf(value) !== 0;
const isNumber: Check = (value) => /^\d{1,14}$/.test(value);
const times = { from: isTime, to: isTime, last: among(Object.keys(spans)) };

const checks = new Map<string, Record<string, Check>>([
  [
    'runs',
    {
      ...times,
      state: among(choiceNames),
      failure: among(failureStates.map((state) => state.toLowerCase())),
      took: (value) => parseDuration(value) !== undefined,
    },
  ],
  ['failures', times],
  ['types', times],
  ['audit', times],
  [
    'schedules',
    { day: (value) => /^\d{1,3}$/.test(value), state: (value) => scheduleChoices().some(({ name }) => name === value) },
  ],
  ['again', { from: isNumber, before: isNumber, since: isNumber, count: isNumber }],
]);

/**
 * Returns the name of a filter with an invalid value. Ignoring it would make the page show and change more than was
 * meant.
 */
export function unknownFilter({ path, query }: Route): string | undefined {
  return Object.entries(checks.get(path.replace(/\/$/, '')) ?? {}).find(([name, isKnown]) => {
    const value = query.get(name) ?? '';
    return value !== '' && !isKnown(value);
  })?.[0];
}

/** Error page for an invalid filter. */
export function UnknownFilter({ name }: { name: string }): JSX.Element {
  const { path, query } = route.value;
  return (
    <div class="empty">
      <h1>{t.search.unknown}</h1>
      <p class="code">{`${name}=${query.get(name)}`}</p>
      <a href={addressOf(path, { ...Object.fromEntries(query), [name]: undefined })}>{t.search.without}</a>
    </div>
  );
}
