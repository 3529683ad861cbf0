import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { hiddenValue } from '../../../../shared/job/hidden-value.ts';
import { CopyButton } from '../components/text.tsx';
import { send } from '../state/call.ts';
import { f } from '../texts/form-texts.ts';
import { show } from './shown-dialog.tsx';
import type { Values } from './values.ts';

/** Shows a job as the YAML of `lts export`, and as a command that submits it. Rejects with a CallError. */
export async function showJobText(job: Values): Promise<void> {
  const { yaml } = (await send('POST', 'job-yaml', { job })) as { yaml: string };
  show(f.asText, <JobText yaml={yaml} isSchedule={Boolean(job['cron_expression'] ?? job['repeat_interval'])} />);
}

function JobText({ yaml, isSchedule }: { yaml: string; isSchedule: boolean }): JSX.Element {
  const [isCommand, choose] = useState(false);
  const command = isSchedule ? 'lts apply' : 'lts job submit --file';
  // The shell expands nothing after a quoted delimiter. No line of the job can be that, since all are indented.
  const text = isCommand ? `${command} - <<'END'\n${yaml}\nEND\n` : `${yaml}\n`;
  return (
    <>
      <div class="choices" role="group" aria-label={f.asText}>
        {['YAML', f.command].map((name, index) => (
          <button key={name} type="button" aria-pressed={isCommand === index > 0} onClick={() => choose(index > 0)}>
            {name}
          </button>
        ))}
        <CopyButton text={text} />
      </div>
      <pre class="block" tabIndex={0}>
        {text}
      </pre>
      <p class="hint">{isCommand ? f.commandHelp : f.yamlHelp(command)}</p>
      {yaml.includes(hiddenValue) && <p class="warn">{isSchedule ? f.keepsHidden : f.giveHidden}</p>}
    </>
  );
}
