import { Outcome, type RunnerContext } from '../../../services/task-tracker/index.ts';
import { machineNow } from '../frame/machine-clock.ts';

/** The result of a step: its end time, and how long each step so far has waited for the end of the one before. */
export interface StepTimes {
  ended: number;
  waits: number[];
}

/** The first step of a workflow has nothing before it. A plain job gets the time of its submit as its payload. */
export const runners = {
  step: ({ inputs }: RunnerContext): StepTimes => {
    const began = machineNow();
    const [before] = Object.values(inputs).map((text) => JSON.parse(text) as StepTimes);
    const waits = before === undefined ? [] : [...before.waits, began - before.ended];
    return { waits, ended: machineNow() };
  },
  sleeper: (): Outcome => Outcome.sleep(),
  plain: ({ job }: RunnerContext): number => machineNow() - Number(job.text()),
};
