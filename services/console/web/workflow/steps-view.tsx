import type { JSX, RefObject } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Edge } from '../../../../shared/grpc/generated/lts/v1/Edge.ts';
import type { Workflow } from '../../../../shared/grpc/generated/lts/v1/Workflow.ts';
import { escapeInvisible, formatType, shortened } from '../format.ts';
import { badStates, Mark, StateMark, type StateName } from '../components/state.tsx';
import { Elapsed } from '../components/text.tsx';
import { runAddress } from '../state/address.ts';
import { num } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { boxSize, layOut, type Line } from './layout.ts';
import { edgeLabel, type ShownStep, startOf, type StepState, waitsFor } from './shown-steps.ts';
import { decisionText } from './waits.tsx';
import '../style/workflows.css';

/** Maximum size of a drawing. Larger workflows are shown as a list, because so many edges are unreadable. */
const maxDrawingSize = { steps: 150, lines: 500 };
/** Margin around the drawing, in pixels. Some labels lie on the borders of the boxes. */
const margin = 14;
/** Maximum length of an edge label. */
const maxLabelLength = 17;
const minDrawingWidthPx = 760;
/** Smallest scale to which a drawing shrinks. A wider one scrolls. */
const minZoom = 0.6;
/** Smallest scale at which the letters are easy to read. */
const minReadableZoom = 0.8;
/** Most columns of a drawing beside which a form has room. */
const maxNarrowColumns = 3;

interface StepsProps {
  steps: readonly ShownStep[];
  /** Click handler for steps without a run. Steps with a run link to it. */
  open: (shown: ShownStep) => void;
  /** Name of the selected step, in views that have a selection. */
  opened?: string | undefined;
  /** Shows the list in place of a drawing that is too wide to read, until the user chooses a view. */
  mustFit?: boolean;
  /** Steps that form a cycle. */
  cycle?: readonly string[];
  /** Maps the original name of a step to its current name. */
  nameOf?: (name: string) => string;
  /** Renders the action button of a step. */
  action?: (shown: ShownStep) => JSX.Element | null;
}

/** The steps of a workflow as a drawing or a list. Screen readers get a list in both cases. */
export function Steps(props: StepsProps): JSX.Element {
  const { steps } = props;
  const lines = steps.reduce((sum, { step }) => sum + (step.after?.length ?? 0), 0);
  const isTooLarge = steps.length > maxDrawingSize.steps || lines > maxDrawingSize.lines;
  const [chosen, choose] = useState<'drawing' | 'list' | undefined>(undefined);
  const [isNarrow, setNarrow] = useState(innerWidth < minDrawingWidthPx);
  const view = chosen ?? (isNarrow ? 'list' : 'drawing');
  return (
    <>
      {isTooLarge ? (
        <p class="hint">{t.workflow.tooMany(steps.length)}</p>
      ) : (
        <div class="choices step-views" role="group" aria-label={t.view}>
          {(['drawing', 'list'] as const).map((name) => (
            <button key={name} type="button" aria-pressed={name === view} onClick={() => choose(name)}>
              {t.workflow.views[name]}
            </button>
          ))}
        </div>
      )}
      {isTooLarge || view === 'list' ? (
        <ol class="steps listed" aria-label={t.workflow.steps}>
          {steps.map((shown) => (
            <StepItem key={shown.step.name} shown={shown} {...props} />
          ))}
        </ol>
      ) : (
        <Drawing {...props} onTooWide={() => props.mustFit && setNarrow(true)} />
      )}
    </>
  );
}

/** Names the `max_parallel` of a workflow, if it has one. */
export function StepLimit({ workflow: { max_parallel: limit } }: { workflow: Workflow }): JSX.Element | null {
  return limit ? <p class="hint">{t.workflow.maxParallel(limit)}</p> : null;
}

/** Follows the inner width of an element. It is infinite until the element is laid out. */
function useWidth(): [RefObject<HTMLDivElement | null>, number] {
  const element = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(Infinity);
  useEffect(() => {
    const observer = new ResizeObserver(() => setWidth((element.current?.clientWidth ?? Infinity) - 1));
    if (element.current !== null) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return [element, width];
}

function Drawing(props: StepsProps & { onTooWide: () => void }): JSX.Element {
  const { steps, cycle = [] } = props;
  const shape = JSON.stringify(steps.map(({ step }) => [step.name, step.after?.map((edge) => edge.step)]));
  const layout = useMemo(() => layOut(steps.map(({ step }) => step)), [shape]);
  const edges = new Map(
    steps.flatMap(({ step }) => (step.after ?? []).map((edge) => [`${edge.step}/${step.name}`, edge] as const)),
  );
  const isInCycle = ({ from, to }: Line): boolean => cycle.some((name, i) => name === from && cycle[i + 1] === to);
  const [frame, room] = useWidth();
  const zoom = Math.max(minZoom, Math.min(1, room / (layout.width + 2 * margin)));
  const columns = new Set([...layout.boxes.values()].map(({ x }) => x)).size;
  useLayoutEffect(() => {
    if ((frame.current?.clientWidth ?? Infinity) < minReadableZoom * (layout.width + 2 * margin)) props.onTooWide();
  }, [layout, room]);
  const size = { inlineSize: `${layout.width + 2 * margin}px`, blockSize: `${layout.height}px`, '--zoom': zoom };
  return (
    <div class={columns > maxNarrowColumns ? 'drawing broad' : 'drawing'} ref={frame}>
      <div class="canvas" style={size}>
        <svg width={layout.width + 2 * margin} height={layout.height} aria-hidden="true">
          <g transform={`translate(${margin} 0)`}>
            {layout.lines.map((line) => (
              <EdgeLine
                key={`${line.from}/${line.to}`}
                line={line}
                edge={edges.get(`${line.from}/${line.to}`) ?? {}}
                isInCycle={isInCycle(line)}
              />
            ))}
          </g>
        </svg>
        <ol class="steps drawn" aria-label={t.workflow.steps}>
          {steps.map((shown) => (
            <StepItem key={shown.step.name} shown={shown} place={layout.boxes.get(shown.step.name ?? '')} {...props} />
          ))}
        </ol>
      </div>
    </div>
  );
}

/** An edge between two steps. Its style and label show the awaited outcome. */
function EdgeLine({ line, edge, isInCycle }: { line: Line; edge: Edge; isInCycle: boolean }): JSX.Element {
  const { path, middle, end } = line;
  const words = edgeLabel(edge);
  const kind = isInCycle
    ? 'circle'
    : String(edge.when ?? '')
        .replace('EDGE_WHEN_', '')
        .toLowerCase();
  return (
    <g class={`way way-${kind}`}>
      <path d={path} />
      <path class="tip" d={`M${end.x - 7} ${end.y - 4}L${end.x} ${end.y}L${end.x - 7} ${end.y + 4}`} />
      {words !== '' && (
        <text x={middle.x} y={middle.y - 5}>
          {shortened(words, maxLabelLength)}
        </text>
      )}
    </g>
  );
}

function StepItem(props: StepsProps & { shown: ShownStep; place?: { x: number; y: number } | undefined }): JSX.Element {
  const { shown, place, open, opened, action, cycle = [] } = props;
  const { name, step, state, run } = shown;
  const isChoice = opened !== undefined;
  const isBad = badStates.includes(state as StateName);
  const style =
    place === undefined
      ? {}
      : {
          insetInlineStart: `${place.x + margin}px`,
          insetBlockStart: `${place.y}px`,
          inlineSize: `${boxSize.width}px`,
          blockSize: `${boxSize.height}px`,
        };
  const tags = tagsOf(step, place !== undefined);
  const content = (
    <>
      <span class="step-name" title={escapeInvisible(name)}>
        {name}
      </span>
      <span class="step-state">
        {state === undefined ? (
          <span class="soft">{formatType(step.job?.type)}</span>
        ) : run === undefined ? (
          <StepMark state={state} />
        ) : (
          <StateMark run={run} />
        )}{' '}
        {run !== undefined && (
          <span class="soft">
            <Elapsed from={startOf(shown)} to={num(run.ended_at)} />
          </span>
        )}
      </span>
    </>
  );
  const kind = `${isBad ? 'bad' : ''} ${cycle.includes(step.name ?? '') ? 'in-circle' : ''} step-${(state ?? 'defined').toLowerCase()}`;
  return (
    <li class={kind} style={style}>
      {run === undefined ? (
        <button
          type="button"
          class="quiet"
          aria-pressed={isChoice ? opened === step.name : undefined}
          onClick={() => open(shown)}
        >
          {content}
        </button>
      ) : (
        <a href={runAddress(run.instance_id ?? '')}>{content}</a>
      )}
      {tags.length > 0 && <span class="tags">{t.and(tags)}</span>}
      <span class="waits-for">{waitsFor(step, props.nameOf)}</span>
      {isBad && <span class="step-error">{shortened(decisionText(shown) ?? t.runMessage(run?.message ?? ''))}</span>}
      {!isBad && shown.error && <span class="step-error">{shortened(shown.error)}</span>}
      {action?.(shown)}
    </li>
  );
}

/** The labels of a step. A list has those about its beginning in another text. */
function tagsOf(step: ShownStep['step'], isDrawn: boolean): string[] {
  return [
    ...(isDrawn && step.any === true && (step.after?.length ?? 0) > 1 ? [t.workflow.any] : []),
    ...(isDrawn && step.on_any_failure === true ? [t.workflow.afterAnyFailure] : []),
    ...(step.for_each ? [t.workflow.forEach] : []),
    ...(step.optional === true ? [t.workflow.optional] : []),
    ...(step.disabled === true ? [t.workflow.disabled] : []),
  ];
}

/** The state of a step as icon, word and colour. */
function StepMark({ state }: { state: StepState }): JSX.Element {
  if (state !== 'SKIPPED' && state !== 'ASSUMED') return <StateMark run={{ state: `INSTANCE_STATE_${state}` }} />;
  return (
    <Mark colour={state} icon={state === 'SKIPPED' ? 'skipped' : 'assumed'}>
      {t.workflow.states[state]}
    </Mark>
  );
}
