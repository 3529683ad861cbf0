/** The question whether a changed payload or parameter is for a sample or for the whole period. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { scheduleTexts } from '../texts/schedules/restore-and-sample.ts';

/** The answer. Undefined until the user has given one. */
export type Coverage = 'sample' | 'wholePeriod' | undefined;

export function CoverageChoice({ coverage }: { coverage: Signal<Coverage> }): JSX.Element {
  return (
    <fieldset class="state-choice">
      <legend>{scheduleTexts.coverage}</legend>
      {(['sample', 'wholePeriod'] as const).map((value) => (
        <label key={value} class="check">
          <input
            type="radio"
            name="coverage"
            checked={coverage.value === value}
            onChange={() => (coverage.value = value)}
          />
          {scheduleTexts[value]}
        </label>
      ))}
    </fieldset>
  );
}

/** Returns the fields of a trigger or retry for an answer. Throws if there is none. */
export function coverageFields(coverage: Coverage): { sample?: true; whole_period?: true } {
  if (coverage === undefined) throw new Error(scheduleTexts.chooseCoverage);
  return coverage === 'sample' ? { sample: true } : { whole_period: true };
}
