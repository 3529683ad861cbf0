import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { f } from '../texts/form-texts.ts';
import { diffRows } from './line-diff.ts';
import '../style/job-view.css';

/** Number of unchanged lines around a change. */
const contextLines = 3;
const maxRows = 2_000;

/** Two versions of a text side by side: the changed lines, and some around them. */
export function SideBySide({ label, from, to }: { label: string; from: string; to: string }): JSX.Element {
  const { a, b, shown } = useMemo(() => {
    const [before = [], after = []] = [from, to].map((text) => (text === '' ? [] : text.split('\n')));
    const rows = diffRows(before, after);
    const isNear = (index: number): boolean =>
      rows.slice(Math.max(0, index - contextLines), index + contextLines + 1).some((row) => row.isChanged);
    const near = rows.flatMap((row, index) =>
      isNear(index) ? [{ ...row, isAfterGap: index > 0 && !isNear(index - 1) }] : [],
    );
    return { a: before, b: after, shown: near };
  }, [from, to]);
  const side = (lines: readonly string[], index: number | undefined, Mark: 'del' | 'ins' | 'span'): JSX.Element => (
    <>
      <td class="soft">{index === undefined ? '' : index + 1}</td>
      <td class={index === undefined ? '' : Mark}>{index !== undefined && <Mark>{lines[index]}</Mark>}</td>
    </>
  );
  return (
    <div class="side-by-side" role="group" aria-label={label} tabIndex={0}>
      <table>
        <colgroup>
          <col class="number" />
          <col />
          <col class="number" />
          <col />
        </colgroup>
        <thead>
          <tr>
            <th colSpan={2}>{f.before}</th>
            <th colSpan={2}>{f.after}</th>
          </tr>
        </thead>
        <tbody>
          {shown.slice(0, maxRows).map((row, index) => (
            <tr key={index} class={row.isAfterGap ? 'after-gap' : ''}>
              {side(a, row.before, row.isChanged ? 'del' : 'span')}
              {side(b, row.after, row.isChanged ? 'ins' : 'span')}
            </tr>
          ))}
        </tbody>
      </table>
      {shown.length > maxRows && <p class="hint">{f.moreLines(shown.length - maxRows)}</p>}
    </div>
  );
}
