import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { warningsFor, type Draft } from './draft.js';
import { preferences } from '../state/preferences.js';
import { useWatch } from '../state/live.js';
import { formTexts } from '../texts/form-texts.js';
import { t } from '../texts/texts.js';
import { ask, errorText } from '../components/dialog.js';
import { CronField } from './cron-field.js';
import { TextField } from '../components/field.js';
import { PayloadField } from '../components/payload.js';
import { WorkflowForm } from './workflow-form.js';

type Change = (change: Partial<Draft>) => void;

/** A form for a job or a schedule. An existing schedule keeps its name and group. */
export function JobForm(props: {
  start: Draft;
  isSchedule?: boolean;
  button: string;
  /** Warning that must be confirmed before the form is submitted. */
  warning?: string | undefined;
  submit: (draft: Draft) => Promise<void>;
}): JSX.Element {
  const [draft, setDraft] = useState(props.start);
  const [state, setState] = useState({ isBusy: false, failure: '' });
  const change: Change = (changed) => setDraft({ ...draft, ...changed });
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const warnings = warningsFor(draft, props.start, Date.now()).concat(props.warning ?? []);
    if (warnings.length > 0)
      return ask({
        title: formTexts().areYouSure,
        body: warnings.map((warning) => <p key={warning}>{warning}</p>),
        button: props.button,
        run: () => props.submit(draft).then(() => undefined),
      });
    setState({ isBusy: true, failure: '' });
    try {
      await props.submit(draft);
      setState({ isBusy: false, failure: '' });
    } catch (error) {
      setState({ isBusy: false, failure: error instanceof Error ? error.message : errorText(error) });
    }
  };
  return (
    <form class="job-form" onSubmit={(event) => void submit(event)}>
      <JobFields draft={draft} change={change} isFixed={props.isSchedule === true} />
      <TimingFields draft={draft} change={change} isSchedule={props.isSchedule === true} />
      <PolicyFields draft={draft} change={change} />
      {props.warning !== undefined && (
        <p class="warn" role="status">
          {props.warning}
        </p>
      )}
      {state.failure !== '' && (
        <p class="failure" role="alert">
          {state.failure}
        </p>
      )}
      <div class="buttons">
        <button type="submit" class="primary" disabled={state.isBusy}>
          {props.button}
        </button>
      </div>
    </form>
  );
}

function JobFields({ draft, change, isFixed }: { draft: Draft; change: Change; isFixed: boolean }): JSX.Element {
  const groups = useWatch('AdminService/ListQueues', {}).data?.queues?.map((queue) => queue.node_group ?? '') ?? [];
  const f = formTexts();
  const isNewGroup = groups.length > 0 && draft.group !== '' && !groups.includes(draft.group);
  return (
    <fieldset>
      <legend>{formTexts().form.what}</legend>
      <TextField
        name="task"
        label={t.task}
        value={draft.task}
        isRequired
        isDisabled={isFixed}
        hint={formTexts().form.task}
        onChange={(task) => change({ task })}
      />
      <TextField
        name="group"
        label={t.group}
        value={draft.group}
        isRequired
        isDisabled={isFixed}
        list={groups}
        hint={formTexts().form[isNewGroup ? 'newGroup' : 'group']}
        onChange={(group) => change({ group })}
      />
      <TextField name="title" label={f.jobTitle} value={draft.title} onChange={(title) => change({ title })} />
      <label class="wide">
        <span>{formTexts().jobDescription}</span>
        <textarea
          name="description"
          rows={2}
          dir="auto"
          value={draft.description}
          onInput={(event) => change({ description: event.currentTarget.value })}
        />
      </label>
      {!isFixed && <KindChoice draft={draft} change={change} />}
      {draft.kind === 'workflow' ? (
        <WorkflowForm draft={draft} groups={groups} change={change} />
      ) : (
        <TextField
          name="type"
          label={t.type}
          value={draft.type}
          hint={formTexts().form.type}
          onChange={(type) => change({ type })}
        />
      )}
      {draft.payload === undefined ? (
        <p class="hint">{formTexts().keepsPayload}</p>
      ) : (
        <PayloadField value={draft.payload} onChange={(payload) => change({ payload })} />
      )}
      {draft.kind === 'workflow' && <p class="hint">{formTexts().workflow.workflowPayload}</p>}
    </fieldset>
  );
}

/** Choice between a runner job and a workflow. A schedule keeps its kind, because most other fields depend on it. */
function KindChoice({ draft, change }: { draft: Draft; change: Change }): JSX.Element {
  return (
    <div class="choices" role="radiogroup" aria-label={formTexts().workflow.kind}>
      {(['runner', 'workflow'] as const).map((kind) => (
        <label key={kind}>
          <input type="radio" name="kind" checked={draft.kind === kind} onChange={() => change({ kind })} />
          {formTexts().workflow.kinds[kind]}
        </label>
      ))}
    </div>
  );
}

function TimingFields({
  draft,
  change,
  isSchedule,
}: {
  draft: Draft;
  change: Change;
  isSchedule: boolean;
}): JSX.Element {
  const ways = isSchedule ? (['cron', 'every'] as const) : (['now', 'at', 'cron', 'every'] as const);
  return (
    <fieldset>
      <legend>{formTexts().form.when}</legend>
      <div class="choices" role="radiogroup" aria-label={formTexts().form.when}>
        {ways.map((way) => (
          <label key={way}>
            <input type="radio" name="when" checked={draft.when === way} onChange={() => change({ when: way })} />
            {formTexts().form.ways[way]}
          </label>
        ))}
      </div>
      {draft.when === 'at' && (
        <TextField
          name="at"
          type="datetime-local"
          label={t.time}
          value={draft.at}
          isRequired
          hint={formTexts().form.localTime}
          onChange={(at) => change({ at })}
        />
      )}
      {draft.when === 'cron' && (
        <CronField cron={draft.cron} zone={draft.zone} reading={draft.reading} onChange={change} />
      )}
      {draft.when === 'every' && (
        <>
          <TextField
            name="every"
            label={formTexts().every}
            value={draft.every}
            isRequired
            hint={formTexts().form.duration}
            onChange={(every) => change({ every })}
          />
          <label class="check">
            <input
              type="checkbox"
              checked={draft.isDelay}
              onChange={(event) => change({ isDelay: event.currentTarget.checked })}
            />
            <span>{formTexts().form.isDelay}</span>
          </label>
        </>
      )}
    </fieldset>
  );
}

function Choice(props: {
  label: string;
  value: string;
  names: Readonly<Record<string, string>>;
  onChange: (value: string) => void;
}): JSX.Element {
  return (
    <label class="wide">
      <span>{props.label}</span>
      <select value={props.value} onChange={(event) => props.onChange(event.currentTarget.value)}>
        <option value="">{formTexts().form.standard}</option>
        {Object.entries(props.names).map(([name, text]) => (
          <option key={name} value={name}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Fields that apply only to schedules. */
function ScheduleFields({ draft, change }: { draft: Draft; change: Change }): JSX.Element | null {
  if (draft.when !== 'cron' && draft.when !== 'every') return null;
  return (
    <>
      <Choice
        label={formTexts().form.blocking}
        value={draft.blocking}
        names={t.blocking}
        onChange={(blocking) => change({ blocking })}
      />
      <Choice
        label={formTexts().form.misfire}
        value={draft.misfire}
        names={t.misfire}
        onChange={(misfire) => change({ misfire })}
      />
    </>
  );
}

function RetryFields({ draft, change }: { draft: Draft; change: Change }): JSX.Element {
  return (
    <>
      <TextField
        name="retries"
        label={formTexts().retries}
        type="number"
        value={draft.retries}
        hint={formTexts().form.retries}
        onChange={(retries) => change({ retries })}
      />
      <TextField
        name="retryDelay"
        label={formTexts().retryDelay}
        value={draft.retryDelay}
        isDisabled={Number(draft.retries) === 0}
        hint={formTexts().form.duration}
        onChange={(retryDelay) => change({ retryDelay })}
      />
    </>
  );
}

function PolicyFields({ draft, change }: { draft: Draft; change: Change }): JSX.Element {
  return (
    <fieldset key={preferences.value.language}>
      <legend>{t.howItRuns}</legend>
      {draft.kind === 'runner' && <RetryFields draft={draft} change={change} />}
      <TextField
        name="timeout"
        label={formTexts().timeout}
        value={draft.timeout}
        hint={formTexts().form.timeout}
        onChange={(timeout) => change({ timeout })}
      />
      <TextField
        name="priority"
        label={formTexts().priority}
        type="number"
        value={draft.priority}
        hint={formTexts().form.priority}
        onChange={(priority) => change({ priority })}
      />
      <ScheduleFields draft={draft} change={change} />
      <label class="wide">
        <span>{t.parameters}</span>
        <textarea
          rows={3}
          spellcheck={false}
          value={draft.params}
          placeholder="region=eu"
          onInput={(event) => change({ params: event.currentTarget.value })}
        />
        <small>{formTexts().form.parameters}</small>
      </label>
    </fieldset>
  );
}
