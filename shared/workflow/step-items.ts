import { memberSlices, sliceAt } from '../text/json-slices.ts';
import type { ForEach } from '../grpc/generated/lts/v1/ForEach.ts';
import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';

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

/** Returns the items of the list at a path of a JSON text, each as a slice of that text. Undefined if there is no list. */
export function listAt(json: string, path = ''): string[] | undefined {
  const list = sliceAt(json, path);
  return list?.startsWith('[') ? memberSlices(list).map(([, item]) => item) : undefined;
}

/** The payload of an item: the content of a string, and the JSON of anything else. */
export function itemText(json: string): string {
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
