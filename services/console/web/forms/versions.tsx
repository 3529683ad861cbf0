import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { type ChangedField, changedFields } from '../../../../shared/job/changed-fields.ts';
import { formatCount, shortened } from '../format.ts';
import { fromBase64, textOfBytes } from '../payload.ts';
import { call } from '../state/call.ts';
import type { Job, Response, Schedule } from '../state/calls.ts';
import { num } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { ActionButton, ask } from '../components/dialog.tsx';
import { Time } from '../components/text.tsx';
import { SideBySide } from './side-by-side.tsx';
import { listAt, valueAt, type Values, withValue } from './values.ts';
import { changeTexts } from '../texts/change-texts.ts';

type Version = NonNullable<Response<'ScheduleService/ListScheduleVersions'>['versions']>[number];

/** Decodes the payload of a job to text, for comparison. */
function withTextPayload({ payload = '', ...job }: Job): object {
  return { ...job, payload: payload === '' ? '' : (textOfBytes(fromBase64(payload)) ?? payload) };
}

function changesOf(before: Job, after: Job): ChangedField[] {
  return changedFields(withTextPayload(before), withTextPayload(after), true);
}

/** Returns the job without the texts of its scripts, and adds these to `texts` by their paths. */
function withoutScripts(job: Values, texts: Map<string, string>, prefix = ''): Values {
  const { text, ...script } = (job['script'] ?? {}) as Values;
  if (typeof text === 'string') texts.set(`${prefix}script.text`, text);
  const steps = listAt(job, 'workflow.steps').map((step) => ({
    ...step,
    job: withoutScripts((valueAt(step, 'job') ?? {}) as Values, texts, `${prefix}workflow.${step['name'] as string}.`),
  }));
  return withValue({ ...job, ...(text !== undefined && { script }) }, 'workflow.steps', steps[0] && steps);
}

/** Lists what differs between two versions. Scripts stand side by side, and the paths in `values` get the `note`. */
function Changes(props: {
  before: Job;
  after: Job;
  isOpen: boolean;
  values: readonly string[];
  note: string;
}): JSX.Element {
  const { before, after, isOpen, values, note } = props;
  const [old, now] = [new Map<string, string>(), new Map<string, string>()];
  const fields = changesOf(withoutScripts(before, old), withoutScripts(after, now));
  const scripts = [...new Set([...old.keys(), ...now.keys()])].filter((path) => old.get(path) !== now.get(path));
  return (
    <div class="version-changes">
      <dl class="changes">
        {fields.map(({ name, from, to }) => (
          <div key={name}>
            <dt class="code">{name}</dt>
            <dd>
              {from !== '' && <del>{shortened(from, 200)}</del>} {to !== '' && <ins>{shortened(to, 200)}</ins>}
            </dd>
          </div>
        ))}
        {values.map((path) => (
          <div key={path}>
            <dt class="code">{path}</dt>
            <dd>{note}</dd>
          </div>
        ))}
      </dl>
      {scripts.map((path) => (
        <ScriptChange key={path} label={path} from={old.get(path) ?? ''} to={now.get(path) ?? ''} isOpen={isOpen} />
      ))}
    </div>
  );
}

function ScriptChange(props: { label: string; from: string; to: string; isOpen: boolean }): JSX.Element {
  const [isOpen, setOpen] = useState(props.isOpen);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary class="code">{props.label}</summary>
      {isOpen && <SideBySide {...props} />}
    </details>
  );
}

function DeletedTag({ at }: { at: number }): JSX.Element {
  return (
    <span class="tag">
      {t.scheduleStates.DELETED} <Time at={at} />
    </span>
  );
}

/** Asks whether to go back to the version at an index of the list. */
function askToGoBack(
  which: { node_group: string; task_id: string },
  versions: readonly Version[],
  index: number,
): void {
  const [current = {}, chosen = {}] = [versions[0], versions[index]];
  const values = new Set(versions.slice(0, index).flatMap((each) => each.changed_values ?? []));
  ask({
    title: t.backTitle(which.task_id),
    body: (
      <Changes
        before={current.job ?? {}}
        after={chosen.job ?? {}}
        isOpen
        values={[...values]}
        note={changeTexts.valueRestored}
      />
    ),
    button: t.backToThis,
    run: async () => {
      const numbers = { version: num(current.version), restore_version: num(chosen.version) };
      const { warnings = [] } = await call('ScheduleService/UpdateSchedule', { ...which, ...numbers });
      return { text: [t.saved, ...warnings].join(' · ') };
    },
  });
}

/** Version history of a schedule, with authors and a button to revert. */
export function VersionList({ schedule }: { schedule: Schedule }): JSX.Element | null {
  const { node_group: group = '', task_id: task = '' } = schedule.job ?? {};
  const which = { node_group: group, task_id: task };
  const found = useWatch('ScheduleService/ListScheduleVersions', which);
  const versions = found.data?.versions ?? [];
  if (versions.length === 0) return found.failure ? <p class="hint">{t.noVersions}</p> : null;
  return (
    <section aria-label={t.versions}>
      <ol class="versions">
        {versions.map(
          ({ version, created_at: at, caller = '', job = {}, changed_values: values = [], deleted_at: deleted }, i) => {
            const before = versions[i + 1]?.job;
            return (
              <li key={version}>
                <span class="soft">{formatCount(num(version))}</span>
                <Time at={num(at)} />
                <span>
                  {caller} {deleted && <DeletedTag at={num(deleted)} />}
                </span>
                {before === undefined ? (
                  <span class="soft">{i === versions.length - 1 ? t.firstVersion : ''}</span>
                ) : (
                  <Changes
                    before={before}
                    after={job}
                    isOpen={i === 0}
                    values={values}
                    note={changeTexts.valueChanged}
                  />
                )}
                {i > 0 && num(schedule.ended_at) === 0 && (
                  <ActionButton
                    method="ScheduleService/UpdateSchedule"
                    group={group}
                    class="small"
                    onClick={() => askToGoBack(which, versions, i)}
                  >
                    {t.backToThis}…
                  </ActionButton>
                )}
              </li>
            );
          },
        )}
      </ol>
    </section>
  );
}
