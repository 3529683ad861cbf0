import { computed, type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { ask } from '../components/dialog.js';
import type { Notice } from '../components/notice.js';
import { PayloadField } from '../components/payload.js';
import { runAgain } from '../components/run-actions.js';
import { filledPairs } from '../forms/draft.js';
import { withLineEndsOf } from '../forms/notation.js';
import { pairsProblem } from '../forms/problems.js';
import { Rows } from '../forms/rows.js';
import { isSame } from '../forms/values.js';
import { fromBase64, textOfBytes, toBase64 } from '../payload.js';
import { runAddress } from '../state/address.js';
import { call, CallError } from '../state/call.js';
import type { Run } from '../state/calls.js';
import { newId } from '../state/new-id.js';
import { changeTexts } from '../texts/change-texts.js';
import { t } from '../texts/texts.js';
import { startedRuns } from './recent-runs.js';
import { type Preview, readPreview, timeOfPeriod, TriggerPeriod, unfinishedRun } from './trigger-period.js';
import { type Coverage, coverageFields } from './coverage-choice.js';
import type { Consent } from '../../../../shared/errors/force-advice.js';
import { ignoreEnter } from '../forms/form-state.js';
import { TextField } from '../components/field.js';
import { readRetryPlan } from '../plan/plan.js';
import '../style/forms.css';
import { shownTaskId } from '../../../../shared/job/names/shown-task-id.js';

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
