import { isCollection, isMap, type Node, visit } from 'yaml';

/** Pattern of the field at the start of an error message, such as workflow.steps[3].job.type. */
const fieldForm = /^([a-z_]+(?:\.[\w-]+|\[\d+\])*) is /;
/** Pattern of a step name in an error message. */
const stepForm = /\bstep ([\w.-]+)|: ([\w.-]+) →/;

/** Finds the YAML node of the field or step that an error message names, or its nearest ancestor. */
export function placeOfMistake(job: Node, message: string): Node {
  const field = fieldForm.exec(message)?.[1];
  if (field !== undefined) return deepest(job, field.match(/[\w-]+/g) ?? []);
  const [, named, first] = stepForm.exec(message) ?? [];
  return stepOf(job, named ?? first) ?? job;
}

function deepest(job: Node, path: readonly string[]): Node {
  let found = job;
  for (const name of path) {
    if (!isCollection(found)) break;
    const next = found.get(isMap(found) ? name : Number(name), true);
    if (next === undefined) break;
    found = next as Node;
  }
  return found;
}

function stepOf(job: Node, name: string | undefined): Node | undefined {
  let found: Node | undefined;
  visit(job, {
    Map: (_, map) => {
      if (name === undefined || map.get('name') !== name) return undefined;
      found = map;
      return visit.BREAK;
    },
  });
  return found;
}
