import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Edge } from '../../shared/grpc/generated/lts/v1/Edge.ts';
import type { Step } from '../../shared/grpc/generated/lts/v1/Step.ts';
import { packageRoot } from '../../shared/package-root.ts';

/** A row of the table of joins, handlers and disabled steps in docs/guides/workflows.md. */
export interface WorkflowRule {
  rule: string;
  /** The steps, without jobs. */
  steps: Step[];
  failing: ReadonlySet<string>;
  /** Names of the steps that run, sorted. */
  running: string[];
  state: string;
}

/** The cells of the first table below a heading of a page, without its head. */
export function tableOf(page: string, heading: string): string[][] {
  const text = readFileSync(join(packageRoot, page), 'utf8');
  const [table = ''] = /(?:^\|.*\n)+/m.exec(text.slice(text.indexOf(`# ${heading}\n`))) ?? [];
  return table
    .trim()
    .split('\n')
    .slice(2)
    .map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

/** Reads the rules. Throws on words that it does not know. */
export function workflowRules(): WorkflowRule[] {
  return tableOf('docs/guides/workflows.md', 'Joins, handlers and disabled steps').map(
    ([rule = '', steps = '', running = '', state = '']) => {
      const texts = steps.split('; ');
      const failing = new Set(texts.filter((text) => text.endsWith(' fails')).map((text) => stepOf(text).name ?? ''));
      return { rule, steps: texts.map(stepOf), failing, running: running.split(', ').toSorted(), state };
    },
  );
}

function stepOf(text: string): Step {
  const [, name, onAnyFailure, after, optional, disabled] =
    /^(\w+)( on any failure)?(?: after ([^,]+))?(, optional)?(, disabled)?(?:,? fails)?$/.exec(text) ?? unknown(text);
  return {
    name: name ?? '',
    after: after?.split(/ and | or /).map(edgeOf) ?? [],
    any: after?.includes(' or ') === true,
    optional: optional !== undefined,
    disabled: disabled !== undefined,
    on_any_failure: onAnyFailure !== undefined,
  };
}

function edgeOf(text: string): Edge {
  const [, end, step = '', unmet] = /^(?:(failure|any end) of )?(\w+)( if not met)?$/.exec(text) ?? unknown(text);
  return {
    step,
    ...(end && { when: end === 'failure' ? 'EDGE_WHEN_FAILURE' : 'EDGE_WHEN_ALWAYS' }),
    ...(unmet && { conditions: [{ equals: 'never' }] }),
  };
}

function unknown(text: string): never {
  throw new Error(`the table of rules has "${text}", which its test cannot read`);
}
