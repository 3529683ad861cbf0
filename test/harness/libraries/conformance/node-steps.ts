// The job type `steps` of the test program for Node.js. `step-script.ts` specifies it.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import {
  DoNotRetry,
  type DurableContext,
  type EndedParts,
  StepFailed,
} from '../../../../services/task-tracker/index.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { Operation, StepOperation } from './step-script.ts';

/** One attempt of a script. */
export class ScriptRun {
  readonly #context: DurableContext;
  readonly #effects: string;
  #kept: EndedParts | undefined;

  constructor(context: DurableContext, effects: string) {
    this.#context = context;
    this.#effects = effects;
  }

  async run(): Promise<string> {
    const { job } = this.#context;
    const deployed = `${this.#effects}.${job.taskId}.script`;
    const text = existsSync(deployed) ? readFileSync(deployed, 'utf8') : job.text();
    const outputs = await this.#performAll((JSON.parse(text) as { script: Operation[] }).script);
    return outputs.filter((output) => output !== '').join();
  }

  async #performAll(operations: readonly Operation[]): Promise<string[]> {
    const outputs: string[] = [];
    for (const operation of operations) outputs.push(...(await this.#perform(operation)));
    return outputs;
  }

  async #perform(operation: Operation): Promise<string[]> {
    const { sleep, waitFor, receive, log } = this.#context;
    switch (operation.op) {
      case 'step':
        return [await this.#step(operation)];
      case 'sleep':
        await sleep(operation.name, operation.ms);
        return [];
      case 'signal':
      case 'message': {
        const wait = operation.op === 'signal' ? waitFor : receive;
        const got = await wait(operation.name, operation.names, operation.ms);
        return [got ? `${got.name}=${got.value}` : 'timeout'];
      }
      case 'part': {
        const payload = JSON.stringify({ do: operation.text, text: '41' });
        return [await this.#context.runPart({ name: operation.name, as_job: true, type: 'obey', payload })];
      }
      case 'parts':
        return [await this.#runParts(operation.name, operation.parts)];
      case 'unread':
        this.#kept = await this.#runBatch(operation.name, operation.parts);
        return [];
      case 'failed':
        return [`${this.#kept?.failed} failed`];
      case 'try':
        return this.#try(operation);
      case 'parallel':
        return (await Promise.all(operation.ops.map((each) => this.#perform(each)))).flat();
      case 'emit':
        await this.#context.emit(operation.text);
        return [];
      case 'log':
        log.info(operation.text);
        return [];
      default:
        throw new Error('outside');
    }
  }

  async #try({ ops, handler, rethrows }: Extract<Operation, { op: 'try' }>): Promise<string[]> {
    try {
      return await this.#performAll(ops);
    } catch (error) {
      const outputs = await this.#performAll(handler);
      if (rethrows) throw error;
      return [error instanceof StepFailed && error.code ? `caught ${error.code}` : 'caught', ...outputs];
    }
  }

  #runBatch(name: string, parts: Record<string, object>): Promise<EndedParts> {
    const jobs = Object.entries(parts).map(([part, action]) => ({
      name: part,
      type: 'obey',
      payload: JSON.stringify(action),
    }));
    return this.#context.runParts(name, jobs);
  }

  async #runParts(name: string, parts: Record<string, object>): Promise<string> {
    const ended = await this.#runBatch(name, parts);
    if (ended.failed > 0) throw new Error('a part has failed');
    const results: string[] = [];
    for await (const part of ended.results()) results.push(`${part.name}=${part.result}`);
    return results.toSorted().join('+');
  }

  async #step(operation: StepOperation): Promise<string> {
    const { name, retries = 0, timeout, size, undoes } = operation;
    const options = { retries, undoes, delay: 1, ...(timeout !== undefined && { execution_timeout: timeout }) };
    const result = await this.#context.step(name, ({ key, signal }) => this.#work(operation, key, signal), options);
    return size === undefined ? result : String(result.length);
  }

  async #work(operation: StepOperation, key: string, signal: AbortSignal): Promise<string> {
    const { name, text = '', number, size, fails = 0, refuses, holds, ops = [] } = operation;
    const { taskId } = this.#context.job;
    const file = `${this.#effects}.steps`;
    const line = `${taskId}\t${name}\t${key}\n`;
    appendFileSync(file, line);
    if (holds) while (!existsSync(`${this.#effects}.${taskId}`)) await systemClock.sleep(50, signal);
    await this.#performAll(ops);
    if (refuses) throw new DoNotRetry('never');
    if (fails > 0 && readFileSync(file, 'utf8').split(`${taskId}\t${name}\t`).length - 1 <= fails)
      throw new Error('boom');
    // The journal of Node.js holds a BigInt as its digits.
    return size === undefined ? (number ?? text) : 'x'.repeat(size);
  }
}
