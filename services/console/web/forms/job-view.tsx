import type { JSX } from 'preact';
import type { RunWithRules } from '../../../../shared/job/rules/run-rules.ts';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import { errorText } from '../components/dialog.tsx';
import { notify } from '../components/notice.tsx';
import { Payload } from '../components/payload.tsx';
import { Block, CopyButton } from '../components/text.tsx';
import type { Job, Schedule } from '../state/calls.ts';
import { denialReason } from '../state/session.ts';
import { f } from '../texts/form-texts.ts';
import { policyTexts } from '../texts/policies/policy-texts.ts';
import { t } from '../texts/texts.ts';
import { draftOf } from './draft.ts';
import { type Field, type FieldName, jobTable, type Section, stepTable } from './field-table.ts';
import { linesOf, textsOf } from './field-words.ts';
import { showJobText } from './job-text.tsx';
import { policiesOf, statedFields } from './policies.ts';
import { valueAt, type Values } from './values.ts';
import '../style/job-view.css';

/** A job with the schedule or the step that has it. */
export interface JobViewProps {
  /** The run of the job, which may have further rules. */
  run?: RunWithRules;
  job: Job;
  schedule?: Schedule;
  step?: Step;
}

/** Fields that the page around the view shows, or that the view shows in a form of their own. */
const shownApart: readonly FieldName[] = [
  ...statedFields,
  'task_id',
  'node_group',
  'type',
  'title',
  'description',
  '_kind',
  '_when',
  'wait.text',
  'script.text',
  'payload',
  'ext_params',
  'step.name',
];
const inScheduleHead: readonly FieldName[] = ['cron_expression', 'time_zone', 'calendar.name'];
const leftSections: readonly Section[] = ['work', 'options', 'input'];
const rightSections = (Object.keys(f.sections) as Section[]).filter((section) => !leftSections.includes(section));

/** Shows all that a job has: its work and its data on the left, and how and when it runs on the right. */
export function JobView(props: JobViewProps): JSX.Element {
  const { job, step, schedule } = props;
  const draft = draftOf(job);
  const kind = draft['_kind'] as keyof typeof f.choices._kind;
  const maySee = denialReason('payloads', job.node_group) === undefined;
  const fieldsOf = (table: readonly Field[], values: Values, ...sections: Section[]): Field[] =>
    table
      .filter((field) => sections.includes(field.section) && field.applies?.(values) !== false)
      .filter(({ name }) => !shownApart.includes(name) && !(schedule && inScheduleHead.includes(name)))
      .filter((field) => linesOf(field, valueAt(values, field.path)).length > 0)
      .filter(({ path, standard }) => valueAt(values, path) !== standard)
      .filter(({ input, path }) => input !== 'mode' || values[path] !== 'none');
  const work = fieldsOf(jobTable, draft, 'work', 'options');
  const ofStep = fieldsOf(stepTable, { ...step }, 'begins');
  return (
    <section class="details job-view">
      <div>
        {work.length > 0 && <h2>{f.choices._kind[kind]}</h2>}
        <Pairs fields={work} values={draft} />
        {job.script?.text !== undefined && maySee && (
          <div class="script">
            <Block text={job.script.text} />
            <CopyButton text={job.script.text} />
          </div>
        )}
        {(kind === 'runner' || job.payload !== undefined || !maySee) && (
          <>
            <h2>{t.payload}</h2>
            {maySee ? <Payload base64={job.payload ?? ''} /> : <p class="hint">{t.hiddenPayload}</p>}
          </>
        )}
        <Pairs fields={fieldsOf(jobTable, draft, 'input')} values={draft} />
        <Parameters job={job} />
        {ofStep.length > 0 && <h2>{f.step}</h2>}
        <Pairs fields={ofStep} values={{ ...step }} />
        {step === undefined && maySee && <JobButtons {...props} />}
      </div>
      <Policies
        job={job}
        run={props.run}
        fields={rightSections.flatMap((section) => fieldsOf(jobTable, draft, section))}
        draft={draft}
      />
    </section>
  );
}

/** The settings that differ from the defaults: first the policies, then the other `fields`. */
function Policies({
  job,
  run,
  fields,
  draft,
}: {
  job: Job;
  run: RunWithRules | undefined;
  fields: readonly Field[];
  draft: Values;
}): JSX.Element {
  const policies = policiesOf(job, run);
  return (
    <div>
      <h2>{t.jobSettings}</h2>
      {policies.length + fields.length === 0 && <p class="hint">{policyTexts.onlyDefaults}</p>}
      {policies.length > 0 && (
        <dl class="pairs policies">
          {policies.map(([label, value]) => (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
      )}
      <Pairs fields={fields} values={draft} />
    </div>
  );
}

function Pairs({ fields, values }: { fields: readonly Field[]; values: Values }): JSX.Element | null {
  if (fields.length === 0) return null;
  return (
    <dl class="pairs">
      {fields.map((field) => (
        <div key={field.path} data-field={field.name}>
          <dt>{textsOf(field).label}</dt>
          <dd>
            {linesOf(field, valueAt(values, field.path), values).map((line, index) => (
              <div key={index}>{field.input === 'flag' ? f.yes : line}</div>
            ))}
          </dd>
        </div>
      ))}
    </dl>
  );
}

function Parameters({ job }: { job: Job }): JSX.Element | null {
  if (job.ext_params === undefined) return null;
  return (
    <>
      <h2>{t.parameters}</h2>
      <dl class="pairs">
        {Object.entries(job.ext_params).map(([key, value]) => (
          <div key={key}>
            <dt>{key}</dt>
            <dd>{value ?? ''}</dd>
          </div>
        ))}
      </dl>
    </>
  );
}

/** Button that copies a job. It needs all of it, so only users who may see its payload get it. */
function JobButtons({ job, schedule }: JobViewProps): JSX.Element {
  const defined = { ...job, ...(schedule?.state === 'SCHEDULE_STATE_SUSPENDED' && { suspended: true }) };
  const showText = (): void =>
    void showJobText(defined).catch((error: unknown) => notify({ text: errorText(error), isBad: true }));
  return (
    <div class="buttons">
      <button type="button" onClick={({ detail: clicks }) => clicks < 2 && showText()}>
        {f.asText}
      </button>
    </div>
  );
}
