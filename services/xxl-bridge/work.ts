import { createHash } from 'node:crypto';
import { z } from 'zod';
import { DoNotRetry, type RunnerContext, type RunnerJob } from '../task-tracker/index.ts';
import { parseJson, type Work } from './protocol.ts';

/** Type of jobs whose payload has their source code. */
const glueType = 'xxl.glue';
/** Key of `ext_params` with which a job says that its handler needs no data period. */
const ignorePeriodParam = 'xxl.ignore_period';

const glueSchema = z.object({
  type: z.string().regex(/^GLUE_[A-Z0-9_]{1,32}$/),
  source: z.string(),
  param: z.string().default(''),
});

const periodPlaceholders = /\$\{JOB_PERIOD_(DATE|FROM|UNTIL)\}/g;

type WorkContext = Pick<RunnerContext, 'job' | 'period' | 'log'>;

/** Translates a job for its executor. Throws DoNotRetry. */
export function workOf(context: WorkContext, allowGlue: boolean): Work {
  const work = writtenWork(context.job, allowGlue);
  return { ...work, executorParams: withPeriod(work.executorParams, context) };
}

/** Fills the period of a run into its parameter, in the form that scripts get. */
function withPeriod(parameter: string, { job, period, log }: WorkContext): string {
  const [placeholder] = parameter.match(periodPlaceholders) ?? [];
  if (period === undefined) {
    if (placeholder !== undefined) log.warn(`${placeholder} is not replaced, because the job has no data_period`);
    return parameter;
  }
  // Otherwise each run of a backfill would succeed with the work of today.
  if (placeholder === undefined && job.extParams[ignorePeriodParam] !== 'true')
    throw new DoNotRetry(
      `the executor cannot be told the data period, here ${period.date}; put \${JOB_PERIOD_DATE}, \${JOB_PERIOD_FROM} or \${JOB_PERIOD_UNTIL} into the parameter, or if its handler needs none, set ${ignorePeriodParam} to "true" in ext_params`,
    );
  const [unknown] = /\$\{JOB_PERIOD_\w{0,40}\}/.exec(parameter.replaceAll(periodPlaceholders, '')) ?? [];
  if (unknown) throw new DoNotRetry(`${unknown} is not known; the names end in DATE, FROM and UNTIL`);
  const values = { DATE: period.date, FROM: period.from.toISOString(), UNTIL: period.until.toISOString() };
  return parameter.replaceAll(periodPlaceholders, (_all, name: keyof typeof values) => values[name]);
}

function writtenWork(job: RunnerJob, allowGlue: boolean): Work {
  if (job.type !== glueType) {
    const executorHandler = job.type || 'default';
    return { executorHandler, executorParams: job.text(), glueType: 'BEAN', glueSource: '', glueUpdatetime: 0 };
  }
  if (!allowGlue) throw new DoNotRetry(`this bridge runs no jobs of type ${glueType}; start it with --allow-glue`);
  const glue = parseJson(job.text(), glueSchema);
  if (glue === undefined)
    throw new DoNotRetry(
      `the payload of type ${glueType} is JSON such as {"type":"GLUE_SHELL","source":"echo $1","param":"hello"}`,
    );
  const { type, source, param } = glue;
  // An executor keeps the code that it has for a job id until this number changes.
  const glueUpdatetime = createHash('sha256').update(`${type}\n${source}`).digest().readUIntBE(0, 6);
  return { executorHandler: '', executorParams: param, glueType: type, glueSource: source, glueUpdatetime };
}

/** Turns the HTML line breaks of a message or log into lines, without the empty ones. */
export function linesOf(text: string): string[] {
  return text.split(/<br ?\/?>|\n/).filter((line) => line.trim() !== '');
}

/** Formats the message of a failed run. Java's begins with a wrapper, so its deepest cause is put first. */
export function failureText(code: number, message: string): string {
  const lines = linesOf(message);
  const cause = lines.findLast((line) => line.startsWith('Caused by: '))?.slice('Caused by: '.length);
  return [...(cause === undefined ? [] : [cause]), ...lines].join('\n') || `the executor reported the code ${code}`;
}
