import { computed, type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { ask } from '../components/dialog.tsx';
import type { Notice } from '../components/notice.tsx';
import { PayloadField } from '../components/payload.tsx';
import { runAgain } from '../components/run-actions.tsx';
import { filledPairs } from '../forms/draft.ts';
import { withLineEndsOf } from '../forms/notation.ts';
import { pairsProblem } from '../forms/problems.ts';
import { Rows } from '../forms/rows.tsx';
import { isSame } from '../forms/values.ts';
import { fromBase64, textOfBytes, toBase64 } from '../payload.ts';
import { runAddress } from '../state/address.ts';
import { call, CallError } from '../state/call.ts';
import type { Run } from '../state/calls.ts';
import { newId } from '../state/new-id.ts';
import { changeTexts } from '../texts/change-texts.ts';
import { t } from '../texts/texts.ts';
import { startedRuns } from './recent-runs.tsx';
import { type Preview, readPreview, timeOfPeriod, TriggerPeriod, unfinishedRun } from './trigger-period.tsx';
import { type Coverage, coverageFields } from './coverage-choice.tsx';
import type { Consent } from '../../../../shared/errors/force-advice.ts';
import { ignoreEnter } from '../forms/form-state.ts';
import { TextField } from '../components/field.tsx';
import { readRetryPlan } from '../plan/plan.tsx';
import '../style/forms.css';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.ts';

/** Opens the dialog that runs a schedule once more, with its own or another payload and parameters. */
export async function askTrigger(which: { node_group: string; task_id: string }): Promise<void> {
  // Lists have only a part of each job.
  const { job = {} } = (await call('ScheduleService/GetSchedule', { ...which, live_only: true })).schedule ?? {};
  const [node, period, coverage] = [signal(''), signal(''), signal<Coverage>(undefined)];
  const stored = textOfBytes(fromBase64(job.payload ?? ''));
  const [payload, parameters] = [signal(stored ?? ''), signal<unknown>(job.ext_params)];
  let seen = await newestRun(which);
  const readUsual = async (): Promise<Preview> => (job.data_period ? readPreview(which, '', false) : {});
  const usual = signal(await readUsual());
  const params = computed(() => Object.fromEntries(filledPairs(parameters.value)));
  const hasOwnParams = computed(() => !isSame(params.value, job.ext_params ?? {}));
  const hasOwnData = computed(() => hasOwnParams.value || payload.value !== (stored ?? ''));
  const finishes = signal(unfinishedRun(usual.value) !== '');
  const fields = { payload, parameters, node: job.workflow ? undefined : node, isBinary: stored === undefined };
  const explain = async (error: unknown): Promise<never> => {
    if (!(error instanceof CallError) || error.failure.reason !== 'VERSION_CONFLICT') throw error;
    seen = await newestRun(which);
    usual.value = await readUsual();
    throw new Error(changeTexts.startedMeanwhile);
  };
  const unfinished = (): Run => ({ instance_id: unfinishedRun(usual.value), job: which });
  // Chosen once, so that a second try after a lost answer makes no second run.
  let id: string | undefined;
  ask({
    title: changeTexts.runNowTitle(shownTaskId(job)),
    body: (
      <TriggerPeriod
        {...{ which, usual, finishes, period, hasOwnData, coverage }}
        readFinishPlan={() => readRetryPlan(unfinished(), { only_failed: true })}
        fields={<Fields {...fields} />}
      />
    ),
    button: computed(() => (finishes.value ? changeTexts.finishRun : t.runNow)),
    run: async (consent) => {
      if (finishes.value) return finish(unfinished(), consent);
      const nodeId = node.value.trim();
      const method = nodeId ? 'ScheduleService/TriggerOnNode' : 'ScheduleService/TriggerSchedule';
      const hasRemoved = Object.keys(job.ext_params ?? {}).some((name) => !Object.hasOwn(params.value, name));
      const problem = hasRemoved ? changeTexts.keepParameter : pairsProblem(parameters.value);
      if (problem !== undefined) throw new Error(problem);
      const {
        instance_id: run = '',
        waits,
        warnings = [],
      } = await call(method, {
        ...(nodeId && { node_id: nodeId }),
        ...which,
        ...(usual.value.period && hasOwnData.value && coverageFields(coverage.value)),
        ...(await timeOfPeriod(which, period.value)),
        instance_id: (id ??= newId()),
        unless_run_after: String(seen),
        ...(hasOwnParams.value && { ext_params: params.value }),
        ...(payload.value !== (stored ?? '') && { payload: toBase64(withLineEndsOf(stored ?? '', payload.value)) }),
      }).catch(explain);
      startedRuns.value += 1;
      const text = [waits === true ? t.startsAfter : t.started, ...warnings].join(' · ');
      return { text, link: { href: runAddress(run), text: t.openRun } };
    },
  });
}

async function newestRun(which: { node_group: string; task_id: string }): Promise<number> {
  return Number((await call('AdminService/ListInstances', { ...which, page_size: 1 })).instances?.[0]?.created_at ?? 1);
}

async function finish(run: Run, consent: Consent): Promise<Notice> {
  const notice = await runAgain(run, { only_failed: true, ...consent });
  startedRuns.value += 1;
  return notice;
}

function Fields(props: {
  payload: Signal<string>;
  parameters: Signal<unknown>;
  node: Signal<string> | undefined;
  isBinary: boolean;
}): JSX.Element {
  const { payload, parameters, node, isBinary } = props;
  return (
    <div class="job-form" onKeyDown={ignoreEnter}>
      <p>{changeTexts.triggerHelp}</p>
      {isBinary && <p class="hint">{t.binaryPayload}</p>}
      <PayloadField value={payload.value} onChange={(text) => (payload.value = text)} />
      <div class="field">
        <span class="label">{t.parameters}</span>
        <Rows
          field={{ input: 'pairs' }}
          path="ext_params"
          label={t.parameters}
          value={parameters.value}
          set={(rows) => (parameters.value = rows)}
        />
      </div>
      {node && (
        <TextField
          name="node_id"
          label={changeTexts.onNode}
          hint={changeTexts.anyNode}
          value={node.value}
          onChange={(id) => (node.value = id)}
        />
      )}
    </div>
  );
}
