import type { JSX } from 'preact';
import { formatCount } from '../format.ts';
import { t } from '../texts/texts.ts';

const [width, gap, height] = [4, 1, 22] as const;

/** Small bar chart with one bar per time bucket, and failures at the bottom. */
export function Bars(props: {
  all?: readonly number[];
  failed: readonly number[];
  label: string;
  /** The count at the top. Default: the highest. */
  top?: number;
}): JSX.Element {
  const { failed, all = failed, label } = props;
  const highest = Math.max(0, ...all);
  const maxCount = props.top ?? Math.max(1, highest);
  // A single failure among thousands of runs must still be seen.
  const lengthOf = (count: number): number =>
    count === 0 ? 0 : Math.max(props.top === undefined ? 2 : 0.5, (count / maxCount) * height);
  const whole = all.map(lengthOf);
  const bad = all.map((_, part) => lengthOf(failed[part] ?? 0));
  return (
    <svg
      class="bars"
      preserveAspectRatio="none"
      viewBox={`0 0 ${all.length * (width + gap)} ${height}`}
      role="img"
      aria-label={label}
    >
      <title>{t.atMost(label, formatCount(highest))}</title>
      <path d={barsOf(whole)} />
      <path class="failed" d={barsOf(bad)} />
    </svg>
  );
}

/** Builds one SVG path for all bars. A list has a hundred charts, and an element per bar would slow it down. */
function barsOf(lengths: readonly number[]): string {
  return lengths
    .map((length, part) => (length === 0 ? '' : `M${part * (width + gap)} ${height}v${-length}h${width}v${length}z`))
    .join('');
}
