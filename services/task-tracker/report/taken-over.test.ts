import { expect, it } from 'vitest';
import { TakenOver } from './taken-over.ts';

it('reports dead incarnations that Hello did not name, each once, when their results are acknowledged', () => {
  const predecessors = ['a'];
  const owed = new Set(['b']);
  const takenOver = new TakenOver(
    () => predecessors,
    (each) => owed.has(each),
  );
  const ended = (): string[] => takenOver.nextFrame()?.results?.ended ?? [];
  expect(takenOver.named()).toEqual(['a']);
  predecessors.push('b', 'c');
  expect(ended()).toEqual([]);
  takenOver.checkPredecessors();
  expect([ended(), ended()]).toEqual([['c'], []]);
  owed.clear();
  expect([ended(), ended()]).toEqual([['b'], []]);
});

it('leaves those that were not reported by then to the next Hello', () => {
  const predecessors: string[] = [];
  const takenOver = new TakenOver(
    () => predecessors,
    () => false,
  );
  takenOver.named();
  predecessors.push('a');
  takenOver.checkPredecessors();
  expect(takenOver.named()).toEqual(['a']);
  takenOver.checkPredecessors();
  expect(takenOver.nextFrame()).toBeUndefined();
});
