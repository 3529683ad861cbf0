import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { formatType } from '../format.ts';
import { Dialog } from '../components/dialog.tsx';
import { Fact } from '../components/fact.tsx';
import { JobDetails } from '../components/job-details.tsx';
import { About } from '../components/names.tsx';
import type { Job } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { type ShownStep, waitsFor } from './shown-steps.ts';
import { waitTitle } from './waits.tsx';

/** Dialog with the job of a step that has no run yet. */
export function StepDetails(props: { shown: ShownStep; group: string; close: () => void }): JSX.Element {
  const { name, step, error } = props.shown;
  // The step's job is in its JSON form.
  const job = { ...(step.job as Job | undefined), node_group: step.job?.node_group ?? props.group };
  const foot = useRef<HTMLDivElement>(null);
  return (
    <Dialog label={name} class="step-details" onClose={props.close}>
      <h2>{name}</h2>
      <About job={job} />
      {error !== undefined && <p class="result bad">{error}</p>}
      <dl class="facts">
        <Fact name={t.type}>{formatType(job.type)}</Fact>
        <Fact name={t.group}>{job.node_group}</Fact>
        {waitsFor(step) !== '' && <Fact name={t.workflow.begins}>{waitsFor(step)}</Fact>}
      </dl>
      {job.wait && (
        <section class="wait">
          <h2>{waitTitle(job.wait)}</h2>
          {job.wait.text && <p class="question">{job.wait.text}</p>}
        </section>
      )}
      <JobDetails job={job} step={step} />
      <div class="buttons" ref={foot}>
        <button type="button" onClick={() => foot.current?.closest('dialog')?.close()}>
          {t.close}
        </button>
      </div>
    </Dialog>
  );
}
