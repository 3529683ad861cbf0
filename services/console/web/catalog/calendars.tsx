import type { JSX } from 'preact';
import { Loaded } from '../components/loaded.tsx';
import { addressOf, route } from '../state/address.ts';
import { num, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { preferences } from '../state/preferences.ts';
import { t } from '../texts/texts.ts';
import { askEntry, EntryList } from './entry-list.tsx';
import { kindNamed } from './kinds.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { mayWrite } from './kind-view.ts';

type Day = NonNullable<Response<'ScheduleService/PreviewCalendar'>['days']>[number];

/** 2024-01-01 was a Monday. */
const weekdays = [1, 2, 3, 4, 5, 6, 7].map((day) => `2024-01-0${day}`);

function formatDate(date: string, options: Intl.DateTimeFormatOptions): string {
  return new Date(date).toLocaleDateString(preferences.value.language, { ...options, timeZone: 'UTC' });
}

function monthAfter(month: string, count: number): string {
  const first = new Date(`${month}-01`);
  first.setUTCMonth(first.getUTCMonth() + count);
  return first.toISOString().slice(0, 7);
}

type SetDay = (date: string, isOpen: boolean) => void;

/** Returns the function that opens the form of a calendar with a rule for one day, if the user may change it. */
function useSetDay(name: string): SetDay | undefined {
  const kind = kindNamed('calendar');
  const { entries } = useWatch('CatalogService/ListCatalog', { kind: 'calendar', prefix: name }).data ?? {};
  const stored = entries?.find((entry) => entry.name === name);
  if (kind === undefined || stored === undefined || !mayWrite(kind)) return undefined;
  const values = stored.value?.calendar ?? {};
  return (date, isOpen) => {
    const others = values.rules?.filter(({ days }) => days?.join() !== date) ?? [];
    askEntry(
      kind,
      { name, revision: num(stored.revision), values },
      { rules: [...others, { days: [date], open: isOpen }] },
    );
  };
}

function DayCell({
  date = '',
  open_hours: hours = [],
  notes = [],
  set,
}: Day & { set: SetDay | undefined }): JSX.Element {
  const isWhole = hours[0] === '00:00-24:00';
  const column = new Date(date).getUTCDay() || 7;
  const state = hours.length === 0 ? t.calendars.closed : isWhole ? t.calendars.open : hours.slice(0, 4).join(', ');
  return (
    <li class={hours.length === 0 ? 'closed' : ''} style={{ '--column': column }}>
      <strong>
        {Number(date.slice(8))} <span class="weekday">{formatDate(date, { weekday: 'short' })}</span>
      </strong>
      <span class="soft">
        {state}
        {hours.length > 4 && ', …'}
      </span>
      <span>{notes.join(', ')}</span>
      {set && (
        <button
          type="button"
          aria-label={(hours.length === 0 ? changeTexts.openDay : changeTexts.closeDay)(date)}
          onClick={() => set(date, hours.length === 0)}
        />
      )}
    </li>
  );
}

function Month({ name, month }: { name: string; month: string }): JSX.Element {
  const found = useWatch('ScheduleService/PreviewCalendar', { name, month });
  const setDay = useSetDay(name);
  const title = `${name}: ${formatDate(`${month}-01`, { year: 'numeric', month: 'long' })}`;
  return (
    <section aria-label={title}>
      <div class="section-head">
        <h2>{title}</h2>
        <nav class="choices" aria-label={t.calendars.otherMonths}>
          <a href={addressOf('calendars', { name, month: monthAfter(month, -1) })}>{t.calendars.earlier}</a>
          <a href={addressOf('calendars', { name, month: monthAfter(month, 1) })}>{t.calendars.later}</a>
        </nav>
      </div>
      {setDay && <p class="hint">{changeTexts.dayHelp}</p>}
      <Loaded watched={found}>
        {({ days = [] }) => (
          <ol class="month">
            {weekdays.map((date) => (
              <li key={date} class="head" aria-hidden="true">
                {formatDate(date, { weekday: 'short' })}
              </li>
            ))}
            {days.map((day) => (
              <DayCell key={day.date} {...day} set={setDay} />
            ))}
          </ol>
        )}
      </Loaded>
    </section>
  );
}

/** Page of the calendars: their list, and a month of the chosen one. */
export function Calendars(): JSX.Element {
  const { query } = route.value;
  const [name, given] = [query.get('name'), query.get('month') ?? ''];
  const month = /^[1-8]\d{3}-(0[1-9]|1[0-2])$/.test(given) ? given : new Date().toISOString().slice(0, 7);
  const kind = kindNamed('calendar');
  return (
    <>
      {kind !== undefined && (
        <EntryList
          kind={kind}
          isPage
          whenEmpty={<p class="hint">{t.calendars.none}</p>}
          buttonsOf={(entry) => (
            <a class="button small" href={addressOf('calendars', { name: entry.name, month })}>
              {t.calendars.showMonth}
            </a>
          )}
        />
      )}
      {name !== null && <Month name={name} month={month} />}
    </>
  );
}
