import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { errorText } from '../components/dialog.tsx';
import { Line } from '../components/log.tsx';
import { isLive } from '../components/run-table.tsx';
import { route, setQuery } from '../state/address.ts';
import type { Run } from '../state/calls.ts';
import { connection } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { type StepLine, StepLogReader } from './read-step-logs.ts';
import type { ShownStep } from './shown-steps.ts';

const pauseMs = 3_000;
/** Maximum number of lines on the page, the newest ones. */
const maxShownLines = 2_000;

interface Logs {
  lines?: StepLine[];
  isCut?: boolean;
  failure?: string;
}

/** Reads the logs of the steps, again after each pause while the run is live, and once more after its end. */
function useStepLogs(run: Run, steps: readonly ShownStep[]): Logs {
  const reader = useMemo(() => new StepLogReader(), []);
  const [logs, setLogs] = useState<Logs>({});
  const parts = useRef<Run[]>([]);
  parts.current = steps.flatMap((step) => step.run ?? []);
  useEffect(() => {
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async (left: number): Promise<void> => {
      if (left === 1 || (!document.hidden && connection.value.state !== 'paused'))
        await reader.read(parts.current).then(
          (found) => isWanted && setLogs(found),
          (error: unknown) => isWanted && setLogs((before) => ({ ...before, failure: errorText(error) })),
        );
      if (isWanted && left > 0) timer = setTimeout(() => void read(left - 1), pauseMs);
    };
    void read(isLive(run) ? Infinity : 1);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [isLive(run)]);
  return logs;
}

/** The logs of all steps of a run in the order of time, each line with its step. */
export function StepLogs({ run, steps }: { run: Run; steps: readonly ShownStep[] }): JSX.Element {
  const { lines, isCut, failure } = useStepLogs(run, steps);
  const { query } = route.value;
  const [step, find] = [query.get('step') ?? '', query.get('find') ?? ''];
  const stepOf = ({ path }: StepLine): string => path.split(/[/@]/)[0] ?? '';
  const fitting = (lines ?? []).filter(
    (each) =>
      (step === '' || stepOf(each) === step) && (each.line.text ?? '').toLowerCase().includes(find.toLowerCase()),
  );
  return (
    <section class="log">
      <div class="section-head">
        <h2>{t.stepLogs}</h2>
        <div class="fields">
          <label>
            <span>{t.step}</span>
            <select value={step} onChange={(event) => setQuery({ step: event.currentTarget.value })}>
              <option value="">{t.all}</option>
              {[...new Set(lines?.map(stepOf))].map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
          <label>
            <span>{t.find}</span>
            <input value={find} data-search onInput={(event) => setQuery({ find: event.currentTarget.value })} />
          </label>
        </div>
      </div>
      {failure && <p class="failure">{failure}</p>}
      {fitting.length === 0 ? (
        <p class="hint">{lines === undefined ? t.loading : lines.length === 0 ? t.noStepLines : t.nothingFits}</p>
      ) : (
        <div class="lines wrap" tabIndex={0} role="log" aria-label={t.stepLogs}>
          {fitting.slice(-maxShownLines).map(({ line, path }, index) => (
            <Line
              key={index}
              line={line}
              hasAttempt={false}
              source={
                <span class="source" title={path}>
                  {path}
                </span>
              }
            />
          ))}
        </div>
      )}
      {(isCut || fitting.length > maxShownLines) && <p class="hint">{t.stepLogsCut}</p>}
    </section>
  );
}
