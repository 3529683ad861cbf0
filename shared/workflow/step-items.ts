import type { ForEach } from '../grpc/generated/lts/v1/ForEach.ts';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';
import { stringifyExactly } from '../text/exact-json.ts';
import { jsonAt } from './meets-condition.ts';

/*
 * A step with `for_each` is one part of its run, like any other step. That part is an item run: an inner workflow whose
 * payload is the list, and whose only step has a `for_each` with the `count` in place of a `step`. Worker, tracker and
 * views all take it for a workflow with one step for each item, named 0, 1, 2 and so on. So the job is stored once
 * before the items begin, and items are limited, retried, held and shown as steps are.
 */

export const maxItems = 1_000;

/** Content type of an item that is a string, by which a typed runner tells "123" from 123. */
export const stringItemType = 'text/plain; item=string';

/** The `for_each` of an item run. Undefined for any other workflow. */
export function forEachOfRun({ steps = [] }: Workflow): ForEach | undefined {
  const each = steps.length === 1 ? steps[0]?.for_each : undefined;
  return each && !each.step ? each : undefined;
}

/** The workflow with the steps that its run has. It differs from the given one only for an item run. */
export function withItemSteps<W extends Workflow>(workflow: W): W {
  const each = forEachOfRun(workflow);
  if (each === undefined) return workflow;
  const [step] = workflow.steps ?? [];
  const steps = Array.from({ length: each.count ?? 0 }, (_, at) => ({ ...step, name: String(at), for_each: null }));
  return { ...workflow, steps, max_parallel: each.max_parallel ?? 0 };
}

/** The list at a path of a JSON text, with exact numbers. Undefined if there is none. */
export function listAt(json: string, path = ''): unknown[] | undefined {
  const value = jsonAt(json, path);
  return Array.isArray(value) ? (value as unknown[]) : undefined;
}

/** The payload of an item: the content of a string, and the JSON of anything else. */
export function itemText(item: unknown): string {
  return typeof item === 'string' ? item : stringifyExactly(item);
}
