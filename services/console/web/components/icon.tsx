import type { JSX } from 'preact';

/** SVG paths on a 16 × 16 grid. They are strokes, not areas, unless a path is closed. */
const shapes = {
  check: 'M3.5 8.5l3 3 6-7',
  play: 'M5 3.5v9l7-4.5z',
  ready: 'M8 2.5a5.5 5.5 0 1 0 5.5 5.5H8z',
  waiting: 'M4.5 2.5h7M4.5 13.5h7M5.5 2.5c0 3.5 5 4 5 5.5s-5 2-5 5.5M10.5 2.5c0 3.5-5 4-5 5.5s5 2 5 5.5',
  cross: 'M4 4l8 8M12 4l-8 8',
  warning: 'M8 2.5l6 11H2zM8 6.5v3M8 11.4v.2',
  ban: 'M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11M4.2 4.2l7.6 7.6',
  replaced: 'M2.5 8h10M9 4.5L12.5 8 9 11.5',
  clock: 'M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11M8 5v3.2l2 1.6',
  home: 'M2.5 7.5L8 3l5.5 4.5M4 6.5V13h8V6.5',
  list: 'M5.5 4h8M5.5 8h8M5.5 12h8M2.5 4h.1M2.5 8h.1M2.5 12h.1',
  bars: 'M3.5 13.5v-4M8 13.5v-11M12.5 13.5v-7',
  calendar: 'M2.5 4h11v9.5h-11zM2.5 7h11M5.5 2.2v3M10.5 2.2v3',
  groups: 'M2.5 3h11v3h-11zM2.5 9.5h7v3h-7z',
  nodes: 'M3 2.5h10v4.5H3zM3 9h10v4.5H3zM5.2 4.8h.1M5.2 11.3h.1',
  bell: 'M3 11.5h10L11.8 9.7V6.5a3.8 3.8 0 0 0-7.6 0v3.2zM6.7 13.6h2.6',
  plus: 'M8 3v10M3 8h10',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M10.3 10.3l3.2 3.2',
  right: 'M6 3.5L10.5 8 6 12.5',
  down: 'M4 6l4 4 4-4',
  up: 'M4 10l4-4 4 4',
  sort: 'M5 6.2l3-3 3 3M5 9.8l3 3 3-3',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.7 9h6.6l.7-9',
  copy: 'M5.5 5.5h8v8h-8zM3.5 10.5h-1v-8h8v1',
  again: 'M13 8a5 5 0 1 1-1.6-3.7M13.2 2.2v3h-3',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  skipped: 'M3.5 4l5.5 4-5.5 4zM12.5 4v8',
  assumed: 'M3.5 6l3 3 6-6.5M3.5 13h9',
  more: 'M3.5 8h.1M8 8h.1M12.5 8h.1',
} as const;

export type IconName = keyof typeof shapes;

/** Decorative icon beside a label. */
export function Icon({ name }: { name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={shapes[name]} />
    </svg>
  );
}
