import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { formatCount, formatFullTime } from '../format.ts';
import { call } from '../state/call.ts';
import { num } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { ask, errorText } from './dialog.tsx';
import { TextField } from './field.tsx';
import { parseWallTime, wallTime } from '../zones.ts';
import { Plan } from '../plan/plan.tsx';
import { type PlanRow, remark } from '../../../../shared/rerun/plan.ts';
import { newId } from '../state/new-id.ts';

interface Period {
  zone: string;
  from: string;
  to: string;
  atOnce: string;
  again: boolean;
}

const day = 86_400_000;

function requestOf(which: { node_group: string; task_id: string }, { zone, from, to, atOnce, again }: Period) {
  return {
    ...which,
    time_from: parseWallTime(from, zone) || 0,
    time_before: Math.min(parseWallTime(to, zone) || Date.now(), Date.now()),
    at_once: Number(atOnce) || 1,
    again,
  };
}

/** Opens a dialog for a period, and runs its scheduled times. */
export function askBackfill(which: { node_group: string; task_id: string }, zone: string, overlaps: boolean): void {
  const today = `${wallTime(Date.now(), zone).slice(0, 10)}T00:00`;
  const period: Period = {
    zone,
    from: wallTime(Date.parse(`${today}Z`) - day, 'UTC'),
    to: today,
    atOnce: '1',
    again: false,
  };
  // Chosen once, so that a second try after a lost answer runs nothing twice.
  let id: string | undefined;
  const isReady = signal(false);
  ask({
    title: t.backfillTitle(which.task_id),
    body: <Fields which={which} period={period} overlaps={overlaps} isReady={isReady} />,
    isReady,
    button: t.runThem,
    run: async () => {
      const {
        scheduled_times: times = [],
        unknown_times: unknown = [],
        warnings = [],
      } = await call('ScheduleService/BackfillSchedule', {
        ...requestOf(which, period),
        instance_id: (id ??= newId()),
      });
      return { text: [t.backfilled(times.length), ...warnings].join(' · '), isBad: unknown.length > 0 };
    },
  });
}

function Fields(props: {
  which: { node_group: string; task_id: string };
  period: Period;
  overlaps: boolean;
  isReady: Signal<boolean>;
}): JSX.Element {
  const { which, period, overlaps } = props;
  const [shown, show] = useState(period);
  const change = (part: Partial<Period>): void => {
    props.isReady.value = false;
    Object.assign(period, part);
    show({ ...period });
  };
  return (
    <div class="job-form">
      <TextField
        name="from"
        type="datetime-local"
        label={t.from}
        hint={shown.zone}
        value={shown.from}
        onChange={(from) => change({ from })}
      />
      <TextField name="to" type="datetime-local" label={t.to} value={shown.to} onChange={(to) => change({ to })} />
      {overlaps && (
        <TextField
          name="at-once"
          type="number"
          label={t.atOnce}
          value={shown.atOnce}
          onChange={(atOnce) => change({ atOnce })}
        />
      )}
      <label class="check">
        <input
          type="checkbox"
          checked={shown.again}
          onChange={(event) => change({ again: event.currentTarget.checked })}
        />
        <span>{t.alsoSucceeded}</span>
      </label>
      <Preview which={which} shown={shown} isReady={props.isReady} />
    </div>
  );
}

function Preview({
  which,
  shown,
  isReady,
}: {
  which: { node_group: string; task_id: string };
  shown: Period;
  isReady: Signal<boolean>;
}): JSX.Element {
  const [found, setFound] = useState('');
  const [rows, setRows] = useState<PlanRow[]>([]);
  useEffect(() => {
    setRows([]);
    if (shown.to !== '' && shown.from >= shown.to) return setFound(t.search.swapped);
    let isOld = false;
    call('ScheduleService/BackfillSchedule', { ...requestOf(which, shown), dry_run: true }).then(
      ({ scheduled_times: times = [], skipped, warnings = [], plan = [] }) => {
        if (isOld) return;
        isReady.value = times.length > 0;
        const [first, last] = [times[0], times.at(-1)].map((at) =>
          at === undefined ? '' : formatFullTime(num(at), shown.zone),
        );
        setFound(t.wouldRun(times.length, first ?? '', last ?? '', formatCount(num(skipped))));
        setRows(plan.length > 0 ? (plan as PlanRow[]) : warnings.flatMap((text) => remark('NOTE', text)));
      },
      (error: unknown) => !isOld && setFound(errorText(error)),
    );
    return () => {
      isOld = true;
    };
  }, [shown]);
  return (
    <>
      <p role="status">{found}</p>
      <Plan rows={rows} />
    </>
  );
}
