import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Draft } from './draft.js';
import { cronInWords } from '../cron-words.js';
import { formatFire } from '../format.js';
import { call } from '../state/call.js';
import type { Response } from '../state/calls.js';
import { formTexts } from '../texts/form-texts.js';
import { t } from '../texts/texts.js';
import { errorText } from '../components/dialog.js';
import { TextField } from '../components/field.js';
import { Icon } from '../components/icon.js';
import { RelativeTime } from '../components/text.js';

/** Common expressions, offered as starting points. */
const examples = ['*/5 * * * *', '0 * * * *', '0 3 * * *', '30 8 * * MON-FRI', '0 6 1 * *'];
const debounceMs = 250;

type Preview = { isFor: string; found?: Response<'ScheduleService/PreviewSchedule'>; failure?: string };

/** Field for a cron expression, with its next fire times as the cluster computes them, including clock changes. */
export function CronField({
  cron,
  zone,
  reading,
  onChange,
}: {
  cron: string;
  zone: string;
  reading: Draft['reading'];
  onChange: (change: Partial<Draft>) => void;
}): JSX.Element {
  const [preview, setPreview] = useState<Preview>({ isFor: '' });
  const key = `${cron} ${zone}`;
  useEffect(() => {
    const timer = setTimeout(() => {
      call('ScheduleService/PreviewSchedule', {
        cron_expression: cron,
        time_zone: zone,
        ...(reading as object | undefined),
        count: 10,
      }).then(
        (found) => setPreview({ isFor: key, found }),
        (error: unknown) => setPreview({ isFor: key, failure: errorText(error) }),
      );
    }, debounceMs);
    return () => clearTimeout(timer);
  }, [key]);
  const shifted = new Set(preview.found?.shifted_fire_times?.map(Number));
  return (
    <>
      <TextField
        name="cron"
        label={formTexts().form.ways.cron}
        value={cron}
        isRequired
        hint={cronInWords(cron) ?? formTexts().form.cron}
        onChange={(value) => onChange({ cron: value })}
      />
      <TextField
        name="zone"
        label={t.zone}
        value={zone}
        list={Intl.supportedValuesOf('timeZone')}
        hint={formTexts().form.zone}
        onChange={(value) => onChange({ zone: value })}
      />
      <div class="choices wide" role="group" aria-label={formTexts().form.examples}>
        {examples.map((example) => (
          <button
            key={example}
            type="button"
            aria-pressed={example === cron}
            onClick={() => onChange({ cron: example })}
          >
            {cronInWords(example)}
          </button>
        ))}
      </div>
      <div class={`preview wide ${preview.isFor === key ? '' : 'old'}`} aria-live="polite">
        <strong>{t.nextTimes}</strong>
        {preview.failure !== undefined && <p class="failure">{preview.failure}</p>}
        <ol class="times">
          {preview.found?.fire_times?.map(Number).map((at) => (
            <li key={at}>
              {formatFire(at, zone || 'UTC')}{' '}
              <span class="soft">
                <RelativeTime at={at} />
              </span>
              {shifted.has(at) && (
                <span class="warn">
                  <Icon name="clock" /> {formTexts().clockChange}
                </span>
              )}
            </li>
          ))}
        </ol>
        {preview.found !== undefined && (preview.found.fire_times ?? []).length === 0 && (
          <p class="failure">{formTexts().neverFires}</p>
        )}
      </div>
    </>
  );
}
