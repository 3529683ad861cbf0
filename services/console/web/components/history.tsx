import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatCount, formatDuration, formatTime } from '../format.ts';
import { addressOf, route, setQuery } from '../state/address.ts';
import { num, type Response } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { Loaded } from './loaded.tsx';
import { Plot } from './plot.tsx';
import { minuteText } from './run-filters.tsx';

type Series = Response<'StatisticsService/GetSeries'>;
type Numbers = NonNullable<NonNullable<Series['points']>[number]['numbers']>;

const [minute, hour] = [60_000, 3_600_000] as const;
/** Time ranges: their length and bucket size. */
const ranges = { '1h': [hour, minute], '24h': [24 * hour, 15 * minute], '7d': [7 * 24 * hour, 2 * hour] } as const;
type Range = keyof typeof ranges;

/** Size of the chart's viewBox. The page scales it. */
const [width, height] = [960, 120] as const;

/** One time bucket of the chart. */
interface Bucket {
  at: number;
  numbers: Numbers;
}

/** Returns the time range from the URL. */
export function rangeOf(): Range {
  const given = route.value.query.get('range') ?? '';
  return given in ranges ? (given as Range) : '1h';
}

/** Builds the GetSeries request for a range. */
function seriesOf(range: Range, which: { group?: string | undefined; type?: string | undefined }) {
  const [span, step] = ranges[range];
  const from = Math.floor((now.value - span) / step) * step + step;
  return {
    ...(which.group === undefined ? {} : { node_group: which.group }),
    ...(which.type === undefined ? {} : { type: which.type }),
    time_from: from,
    step,
  };
}

/** Subtracts parts from the numbers, so that a run with a thousand parts counts once. */
function withoutParts(numbers: Numbers): Numbers {
  return {
    ...numbers,
    succeeded: num(numbers.succeeded) - num(numbers.parts_succeeded),
    failed: num(numbers.failed) - num(numbers.parts_failed),
    lost: num(numbers.lost) - num(numbers.parts_lost),
  };
}

/** Chart of ended runs over time, with marks for worker releases. Covers all jobs, one group, or one type. */
export function History({ group, type }: { group?: string; type?: string }): JSX.Element {
  const range = rangeOf();
  const [span, step] = ranges[range];
  const request = seriesOf(range, { group, type });
  const found = useWatch('StatisticsService/GetSeries', request);
  return (
    <section class="history">
      <div class="section-head">
        <h2>
          {t.endedRuns} <small>{type === undefined ? t.withoutParts : t.withParts}</small>
        </h2>
        <nav class="choices" aria-label={t.time}>
          {(Object.keys(ranges) as Range[]).map((name) => (
            <button key={name} type="button" aria-pressed={name === range} onClick={() => setQuery({ range: name })}>
              {t.spans[name]}
            </button>
          ))}
        </nav>
      </div>
      <Loaded watched={found}>
        {(series) => <Chart series={series} from={request.time_from} count={span / step} which={{ group, type }} />}
      </Loaded>
    </section>
  );
}

function failuresOf(numbers: Numbers): number {
  return num(numbers.failed) + num(numbers.lost);
}

function endedOf(numbers: Numbers): number {
  return num(numbers.succeeded) + failuresOf(numbers);
}

function Chart(props: {
  series: Series;
  from: number;
  count: number;
  which: { group: string | undefined; type: string | undefined };
}): JSX.Element {
  const { series, from, count, which } = props;
  const [chosen, choose] = useState<number | undefined>(undefined);
  const stepMs = num(series.step) || minute;
  const known = new Map(series.points?.map((point) => [num(point.at), point.numbers ?? {}]));
  const steps: Bucket[] = Array.from({ length: count }, (_, i) => {
    const at = from + i * stepMs;
    const numbers = known.get(at) ?? {};
    // A type's chart includes parts, because a type that only runs as parts would otherwise have an empty one.
    return { at, numbers: which.type === undefined ? withoutParts(numbers) : numbers };
  });
  const maxCount = Math.max(1, ...steps.map(({ numbers }) => endedOf(numbers)));
  const shown = chosen === undefined ? undefined : steps[chosen];
  const open = (): void => {
    if (shown === undefined) return;
    const times = { from: minuteText(shown.at), to: minuteText(shown.at + stepMs) };
    const state = failuresOf(shown.numbers) > 0 ? 'failed' : undefined;
    location.assign(new URL(addressOf('runs', { ...which, ...times, state }), document.baseURI));
  };
  const onKey = (event: KeyboardEvent): void => {
    const move = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (event.key === 'Enter') open();
    if (move === undefined) return;
    event.preventDefault();
    choose(Math.min(count - 1, Math.max(0, (chosen ?? count) + move)));
  };
  const until = from + count * stepMs;
  const legend = <Legend hasLost={steps.some(({ numbers }) => num(numbers.lost) > 0)} series={series} />;
  return (
    <div class="chart">
      <Plot max={maxCount} unit={t.perStep(formatDuration(stepMs))} from={from} until={until} legend={legend}>
        {(top) => (
          <div
            role="slider"
            tabIndex={0}
            aria-label={t.endedRuns}
            aria-valuemin={0}
            aria-valuemax={count - 1}
            aria-valuenow={chosen ?? count - 1}
            aria-valuetext={describe(shown, steps)}
            onKeyDown={onKey}
            onPointerMove={({ offsetX, currentTarget }) =>
              choose(Math.min(count - 1, Math.max(0, Math.floor((offsetX / currentTarget.clientWidth) * count))))
            }
            onPointerLeave={() => choose(undefined)}
            onClick={open}
          >
            <Columns steps={steps} top={top} chosen={chosen} />
            <Releases series={series} from={from} until={until} />
          </div>
        )}
      </Plot>
      <p class="hint" aria-hidden="true">
        {describe(shown, steps)}
      </p>
    </div>
  );
}

function Legend({ hasLost, series }: { hasLost: boolean; series: Series }): JSX.Element {
  const names = ['succeeded', 'failed', hasLost && 'lost', series.releases?.length && 'release'] as const;
  return (
    <>
      {names.map(
        (name) =>
          typeof name === 'string' && (
            <span key={name} class={`key ${name}`}>
              {t.legend[name]}
            </span>
          ),
      )}
    </>
  );
}

function Columns({
  steps,
  top,
  chosen,
}: {
  steps: readonly Bucket[];
  top: number;
  chosen: number | undefined;
}): JSX.Element {
  const stepWidth = width / steps.length;
  return (
    <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" aria-hidden="true">
      {steps.map(({ numbers }, i) => (
        <Bar key={i} numbers={numbers} x={i * stepWidth} width={stepWidth} maxCount={top} isChosen={i === chosen} />
      ))}
    </svg>
  );
}

/** Bar of one bucket, with successes above failures. A few failures among many runs stay visible. */
function Bar(props: { numbers: Numbers; x: number; width: number; maxCount: number; isChosen: boolean }): JSX.Element {
  const { numbers, x, maxCount, isChosen } = props;
  const lengthOf = (count: number): number => (count === 0 ? 0 : Math.max(3, (count / maxCount) * height));
  const failed = lengthOf(num(numbers.failed));
  const lost = lengthOf(num(numbers.lost));
  const bad = failed + lost;
  const whole = Math.max(bad, lengthOf(endedOf(numbers)));
  const size = { x: x + props.width * 0.1, width: props.width * 0.8 };
  return (
    <g>
      {isChosen && <rect class="ground" x={x} y={0} width={props.width} height={height} />}
      <rect {...size} y={height - whole} height={whole - bad} />
      <rect class="lost" {...size} y={height - bad} height={lost} />
      <rect class="failed" {...size} y={height - failed} height={failed} />
    </g>
  );
}

/** Marks for the times at which new worker releases were first seen. */
function Releases({ series, from, until }: { series: Series; from: number; until: number }): JSX.Element | null {
  const releases = series.releases ?? [];
  if (releases.length === 0) return null;
  return (
    <svg class="releases" viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      {releases.map(({ node_group: group, name, first_at: at }) => {
        const x = ((num(at) - from) / (until - from)) * 100;
        return (
          <line key={`${group} ${name}`} x1={x} x2={x} y1={0} y2={100}>
            <title>{t.releaseOf(name ?? '', group ?? '', formatTime(num(at)))}</title>
          </line>
        );
      })}
    </svg>
  );
}

/** Describes one bucket, or the sum of all. */
function describe(step: Bucket | undefined, steps: readonly Bucket[]): string {
  const sum = (field: 'succeeded' | 'failed' | 'lost'): number =>
    (step === undefined ? steps : [step]).reduce((all, { numbers }) => all + num(numbers[field]), 0);
  const counts = t.endedAs(formatCount(sum('succeeded')), formatCount(sum('failed')), formatCount(sum('lost')));
  if (step === undefined) return counts;
  const { waited_median: waited, ran_median: ran } = step.numbers;
  const durations =
    ran === undefined && waited === undefined
      ? ''
      : ` · ${t.usually(formatDuration(num(waited)), formatDuration(num(ran)))}`;
  return `${formatTime(step.at)} · ${counts}${durations}`;
}
