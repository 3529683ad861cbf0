import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Step } from '../../../../shared/grpc/generated/lts/v1/Step.ts';
import { boxSize, layOut } from './layout.ts';

const step = (name: string, ...after: string[]): Step => ({ name, after: after.map((before) => ({ step: before })) });

/** Workflows whose steps follow any of those before them. */
const workflows = fc
  .array(fc.array(fc.nat(), { maxLength: 4 }), { minLength: 1, maxLength: 40 })
  .map((all) => all.map((picks, i) => step(`s${i}`, ...new Set(i === 0 ? [] : picks.map((pick) => `s${pick % i}`)))));

describe('the layout of a workflow', () => {
  it('puts steps from left to right, and those of one layer below each other', () => {
    const { boxes, lines, width } = layOut([
      step('load'),
      step('check', 'load'),
      step('count', 'load'),
      step('end', 'check'),
    ]);
    const [load, check, count, end] = ['load', 'check', 'count', 'end'].map((name) => boxes.get(name));
    expect(load?.x).toBe(0);
    expect(check?.x).toBe(count?.x);
    expect(end?.x).toBe(width - boxSize.width);
    expect(count?.y).toBeGreaterThanOrEqual((check?.y ?? 0) + boxSize.height);
    expect(lines.map(({ from, to }) => `${from} ${to}`)).toEqual(['load check', 'load count', 'check end']);
  });

  it('never lets a step lie before one that it follows, on another one, or outside', async () => {
    await fc.assert(
      fc.property(workflows, (steps) => {
        const { boxes, width, height } = layOut(steps);
        const boxOf = (name = ''): { x: number; y: number } => boxes.get(name) ?? { x: Number.NaN, y: Number.NaN };
        for (const { name, after = [] } of steps) {
          const { x, y } = boxOf(name);
          for (const { step: before } of after) expect(x).toBeGreaterThan(boxOf(before).x + boxSize.width);
          expect(x >= 0 && y >= 0 && x + boxSize.width <= width && y + boxSize.height <= height).toBe(true);
        }
        const places = [...boxes.values()];
        for (const [i, a] of places.entries())
          for (const b of places.slice(i + 1)) expect(a.x !== b.x || Math.abs(a.y - b.y) >= boxSize.height).toBe(true);
      }),
    );
  });

  it('leads a line past the steps between its ends', () => {
    const { boxes, lines } = layOut([step('a'), step('b', 'a'), step('c', 'b', 'a')]);
    const long = lines.find(({ from, to }) => from === 'a' && to === 'c');
    const passes = Number(/ ([\d.]+)H/.exec(long?.path ?? '')?.[1]);
    const { y } = boxes.get('b') ?? { y: 0 };
    expect(passes < y || passes > y + boxSize.height).toBe(true);
  });

  it('draws steps that follow each other in a circle, beginning with the first one', () => {
    const { boxes, lines } = layOut([step('a', 'c'), step('b', 'a'), step('c', 'b'), step('d', 'd')]);
    const xs = ['a', 'b', 'c'].map((name) => boxes.get(name)?.x ?? 0);
    expect(xs).toEqual([...new Set(xs)].toSorted((a, b) => a - b));
    expect(lines).toHaveLength(4);
  });
});
