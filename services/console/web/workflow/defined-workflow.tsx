import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import type { Job } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { definedSteps, type ShownStep } from './shown-steps.ts';
import { StepDetails } from './step-details.tsx';
import { StepLimit, Steps } from './steps-view.tsx';

/** Shows the steps of a workflow definition, without a run. */
export function DefinedWorkflow({ job }: { job: Job }): JSX.Element {
  const [opened, open] = useState<ShownStep | undefined>(undefined);
  const workflow = (job.workflow as Workflow | undefined) ?? {};
  return (
    <section>
      <h2>{t.workflow.steps}</h2>
      <StepLimit workflow={workflow} />
      <Steps steps={definedSteps(workflow)} open={open} />
      {opened && <StepDetails shown={opened} group={job.node_group ?? ''} close={() => open(undefined)} />}
    </section>
  );
}
