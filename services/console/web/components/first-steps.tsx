import type { JSX } from 'preact';
import { denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { Command } from './text.tsx';

/** Getting-started hints, shown while nothing has run yet. */
export function FirstSteps(): JSX.Element {
  return (
    <div class="empty">
      <h2>{t.noData}</h2>
      <p>{t.firstSteps}</p>
      <Command text="lts job submit --task-id hello --group demo --type echo --payload world" />
      <Command text={'lts job submit --task-id tick --group demo --type echo --cron "* * * * *"'} />
      {denialReason('JobService/SubmitJob') === undefined && (
        <p>
          <a class="button primary" href="new">
            {t.pages.new}
          </a>
        </p>
      )}
    </div>
  );
}
