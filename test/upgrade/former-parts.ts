import type { EndedParts, NamedPart, RunnerContext } from '../../services/task-tracker/index.ts';

/** The calls for parts of the releases up to 0.25.0, with which their fixtures are made. */
interface FormerParts {
  addParts: (parts: Partial<NamedPart>[]) => Promise<number>;
  waitForParts: () => Promise<EndedParts>;
}

type Context = Pick<RunnerContext, 'addParts' | 'runParts'>;

/** Returns the calls of a former release. Undefined if the present library runs the runner. */
export function formerParts(context: Context): FormerParts | undefined {
  return 'waitForParts' in context ? (context as unknown as FormerParts) : undefined;
}

/** Runs parts as an application does before and after the upgrade step of the changelog. */
export function addAndWait(context: Context, batch: string, parts: NamedPart[]): Promise<EndedParts> {
  const former = formerParts(context);
  return former ? former.addParts(parts).then(former.waitForParts) : context.runParts(batch, parts);
}
