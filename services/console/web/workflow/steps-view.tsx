import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Edge } from '../../../../shared/grpc/generated/lts/v1/Edge.js';
import { shortened, visible } from '../format.js';
import { Icon } from '../components/icon.js';
import { badStates, stateIcons, type StateName } from '../components/state.js';
import { Lasted } from '../components/text.js';
import { runAddress } from '../state/address.js';
import { num } from '../state/calls.js';
import { t } from '../texts/texts.js';
import { boxSize, layOut, type Line } from './layout.js';
import { edgeWords, type SeenStep, type StepState, waitsFor } from './shown-steps.js';

/** Maximum size of a drawing. Larger workflows are shown as a list, because so many edges are unreadable. */
const mostDrawn = { steps: 150, lines: 500 };
/** Margin around the drawing, in pixels. Some labels lie on the borders of the boxes. */
const margin = 14;
/** Maximum length of an edge label. */
const longestWords = 17;
const narrow = 760;

interface StepsProps {
  steps: readonly SeenStep[];
  /** Click handler for steps without a run. Steps with a run link to it. */
  open: (seen: SeenStep) => void;
  /** Name of the selected step, in views that have a selection. */
  opened?: string | undefined;
  /** Steps that form a cycle. */
  circle?: readonly string[];
  /** Maps the original name of a step to its current name. */
  nameOf?: (name: string) => string;
  /** Renders the action button of a step. */
  action?: (seen: SeenStep) => JSX.Element | null;
}

/** The steps of a workflow as a drawing or a list. Screen readers get a list in both cases. */
export function Steps(props: StepsProps): JSX.Element {
  const { steps } = props;
  const lines = steps.reduce((sum, { step }) => sum + (step.after?.length ?? 0), 0);
  const isTooLarge = steps.length > mostDrawn.steps || lines > mostDrawn.lines;
  const [view, choose] = useState<'drawing' | 'list'>(innerWidth < narrow ? 'list' : 'drawing');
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
          {steps.map((seen) => (
            <StepItem key={seen.step.name} seen={seen} {...props} />
          ))}
        </ol>
      ) : (
        <Drawing {...props} />
      )}
    </>
  );
}

function Drawing(props: StepsProps): JSX.Element {
  const { steps, circle = [] } = props;
  const shape = JSON.stringify(steps.map(({ step }) => [step.name, step.after?.map((edge) => edge.step)]));
  const layout = useMemo(() => layOut(steps.map(({ step }) => step)), [shape]);
  const edges = new Map(
    steps.flatMap(({ step }) => (step.after ?? []).map((edge) => [`${edge.step}/${step.name}`, edge] as const)),
  );
  const isInCircle = ({ from, to }: Line): boolean => circle.some((name, i) => name === from && circle[i + 1] === to);
  const size = { inlineSize: `${layout.width + 2 * margin}px`, blockSize: `${layout.height}px` };
  return (
    <div class="drawing">
      <div class="canvas" style={size}>
        <svg width={layout.width + 2 * margin} height={layout.height} aria-hidden="true">
          <g transform={`translate(${margin} 0)`}>
            {layout.lines.map((line) => (
              <Way
                key={`${line.from}/${line.to}`}
                line={line}
                edge={edges.get(`${line.from}/${line.to}`) ?? {}}
                isInCircle={isInCircle(line)}
              />
            ))}
          </g>
        </svg>
        <ol class="steps drawn" aria-label={t.workflow.steps}>
          {steps.map((seen) => (
            <StepItem key={seen.step.name} seen={seen} place={layout.boxes.get(seen.step.name ?? '')} {...props} />
          ))}
        </ol>
      </div>
    </div>
  );
}

/** An edge between two steps. Its style and label show the awaited outcome. */
function Way({ line, edge, isInCircle }: { line: Line; edge: Edge; isInCircle: boolean }): JSX.Element {
  const { path, middle, end } = line;
  const words = edgeWords(edge);
  const kind = isInCircle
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
          {shortened(words, longestWords)}
        </text>
      )}
    </g>
  );
}

function StepItem(props: StepsProps & { seen: SeenStep; place?: { x: number; y: number } | undefined }): JSX.Element {
  const { seen, place, open, opened, action, circle = [] } = props;
  const { name, step, state, run } = seen;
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
  const tags = [
    ...(place !== undefined && step.any === true && (step.after?.length ?? 0) > 1 ? [t.workflow.any] : []),
    ...(step.optional === true ? [t.workflow.optional] : []),
    ...(step.disabled === true ? [t.workflow.disabled] : []),
  ];
  const content = (
    <>
      <span class="step-name" title={visible(name)}>
        {name}
      </span>
      <span class="step-state">
        {state === undefined ? (
          <span class="soft">{(step.job?.type ?? '') || t.standardType}</span>
        ) : (
          <StepMark state={state} />
        )}{' '}
        {run !== undefined && (
          <span class="soft">
            <Lasted from={Math.max(num(run.due_at), num(run.created_at))} to={num(run.ended_at)} />
          </span>
        )}
      </span>
    </>
  );
  const kind = `${isBad ? 'bad' : ''} ${circle.includes(step.name ?? '') ? 'in-circle' : ''} step-${(state ?? 'defined').toLowerCase()}`;
  return (
    <li class={kind} style={style}>
      {run === undefined ? (
        <button
          type="button"
          class="quiet"
          aria-pressed={isChoice ? opened === step.name : undefined}
          onClick={() => open(seen)}
        >
          {content}
        </button>
      ) : (
        <a href={runAddress(run.instance_id ?? '')}>{content}</a>
      )}
      {tags.length > 0 && <span class="tags">{t.and(tags)}</span>}
      <span class="waits-for">{waitsFor(step, props.nameOf)}</span>
      {isBad && <span class="step-error">{shortened(run?.message ?? '')}</span>}
      {action?.(seen)}
    </li>
  );
}

/** The state of a step as icon, word and colour. */
function StepMark({ state }: { state: StepState }): JSX.Element {
  const isOwn = state === 'SKIPPED' || state === 'ASSUMED';
  const [icon, word, colour] = isOwn
    ? [state === 'SKIPPED' ? ('skipped' as const) : ('assumed' as const), t.workflow.states[state], state]
    : [stateIcons[state], t.states[state], state];
  return (
    <span class={`state state-${colour.toLowerCase()}`}>
      <Icon name={icon} />
      {word}
    </span>
  );
}
