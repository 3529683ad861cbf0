import type { ComponentChildren, JSX } from 'preact';
import { formatCount, formatTime } from '../format.ts';

/** Returns the first round number from `max` on whose half is whole. */
function topOf(max: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(max, 1)));
  return [2, 4, 6, 8, 10].map((factor) => factor * unit).find((top) => top >= max) ?? max;
}

/** The axes of a chart of counts over time. The chart gets the count at its top. */
export function Plot(props: {
  max: number;
  /** Meaning of the counts. */
  unit: string;
  from: number;
  until: number;
  legend?: ComponentChildren;
  children: (top: number) => ComponentChildren;
}): JSX.Element {
  const { max, unit, from, until, legend, children } = props;
  const top = topOf(max);
  return (
    <div class="plot">
      <div class="legend">
        <span>{unit}</span>
        {legend}
      </div>
      <div class="counts" aria-hidden="true">
        {[top, top / 2, 0].map((count) => (
          <span key={count}>{formatCount(count)}</span>
        ))}
      </div>
      <div class="area">{children(top)}</div>
      <div class="axis" aria-hidden="true">
        {[0, 0.25, 0.5, 0.75, 1].map((part) => (
          <span key={part}>{formatTime(from + part * (until - from)).replace(/(?<=\d\d:\d\d):00$/, '')}</span>
        ))}
      </div>
    </div>
  );
}
