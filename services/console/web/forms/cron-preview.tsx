import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { errorText } from '../components/dialog.tsx';
import { Icon } from '../components/icon.tsx';
import { RelativeTime } from '../components/text.tsx';
import { cronInWords } from '../cron-words.ts';
import { formatFire } from '../format.ts';
import { call } from '../state/call.ts';
import type { Job, Response } from '../state/calls.ts';
import { f } from '../texts/form-texts.ts';
import { t } from '../texts/texts.ts';
import { jobOf } from './draft.ts';
import { useForm } from './form-state.ts';
import { namespaceOf } from '../../../../shared/namespace/names.ts';
import { firesWhen } from '../firing.ts';
import { isSpread, spreadOf } from '../../../../shared/schedule/spread.ts';
import { isReboot } from '../../../../shared/schedule/never.ts';

/** Common expressions, offered as starting points. */
const examples = ['*/5 * * * *', '0 * * * *', '0 3 * * *', '30 8 * * MON-FRI', '0 6 1 * *'];
const debounceMs = 250;
const previewedFields = /^(cron_\w+|time_zone|dst_\w+|calendar)$/;

type Preview = { isFor: string; zone?: string; found?: Response<'ScheduleService/PreviewSchedule'>; failure?: string };

function requestOf(job: Job, needsSpread: boolean): object {
  const from = Math.max(Number(job.start_time) || 0, Number(job.trigger_time) || 0);
  return {
    ...Object.fromEntries(Object.entries(job).filter(([name]) => previewedFields.test(name))),
    namespace: namespaceOf(job.node_group ?? ''),
    from: from > Date.now() ? from : 0,
    count: 5,
    ...(needsSpread && { spread_by: spreadOf(job.node_group ?? '', job.task_id ?? '') }),
  };
}

/** Whether an expression fires only on some weekdays. With six or more fields, the seconds come first. */
function namesWeekdays(expression = ''): boolean {
  const fields = expression.trim().split(/\s+/);
  return !['*', '?'].includes(fields[fields.length > 5 ? 5 : 4] ?? '*');
}

/** Examples of cron expressions, and the next fire times of the draft as the cluster computes them. */
export function CronPreview(): JSX.Element {
  const { draft, problems } = useForm();
  const job = jobOf({ ...draft, _kind: 'runner' }) as Job;
  const needsSpread = isSpread(job.cron_expression ?? '');
  const key = JSON.stringify(requestOf(job, needsSpread));
  const [preview, setPreview] = useState<Preview>({ isFor: '' });
  useEffect(() => {
    let show = setPreview;
    const timer = setTimeout(() => {
      if (job.cron_expression === undefined) return show({ isFor: key });
      call('ScheduleService/PreviewSchedule', JSON.parse(key) as object).then(
        (found) => show({ isFor: key, zone: job.time_zone ?? 'UTC', found }),
        (error: unknown) => show({ isFor: key, failure: errorText(error) }),
      );
    }, debounceMs);
    return () => {
      clearTimeout(timer);
      show = () => undefined;
    };
  }, [key]);
  const shifted = new Set(preview.found?.shifted_fire_times?.map(Number));
  const times = (preview.found?.fire_times ?? []).map(Number).filter((at) => !(at > Number(job.end_time)));
  const failure = preview.found !== undefined && times.length === 0 ? f.neverFires : preview.failure;
  if (isReboot(job.cron_expression ?? '')) return <Words job={job} />;
  return (
    <>
      <Words job={job} />
      {job.calendar?.name && namesWeekdays(job.cron_expression) && <p class="hint wide">{t.calendarOnlyCloses}</p>}
      <div class={`preview wide ${preview.isFor === key ? '' : 'old'}`} aria-live="polite">
        <span class="label">{t.nextTimes}</span>
        {failure !== undefined && !problems.some(({ text }) => text === failure) && <p class="warn">{failure}</p>}
        <ol class="times">
          {times.map((at) => (
            <li key={at}>
              {formatFire(at, preview.zone ?? 'UTC')}
              {shifted.has(at) && (
                <span class="warn">
                  <Icon name="clock" /> {f.clockChange}
                </span>
              )}
              <span class="soft">
                <RelativeTime at={at} />
              </span>
            </li>
          ))}
        </ol>
      </div>
    </>
  );
}

/** The expression in words, and others to choose. */
function Words({ job }: { job: Job }): JSX.Element {
  const { set } = useForm();
  const { text, isCode } = firesWhen(job);
  return (
    <>
      <strong class="wide">{job.cron_expression !== undefined && !isCode && text}</strong>
      <div class="choices wide" role="group" aria-label={f.examples}>
        {examples.map((example) => (
          <button
            key={example}
            type="button"
            aria-pressed={example === job.cron_expression}
            onClick={() => set('cron_expression', example)}
          >
            {cronInWords(example)}
          </button>
        ))}
      </div>
    </>
  );
}
