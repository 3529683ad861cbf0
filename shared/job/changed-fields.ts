import type { Workflow } from '../grpc/generated/lts/v1/Workflow.ts';
import { givenFields, submissionFields, zeroIsValue } from './given-fields.ts';

/** A field that differs between two definitions of a job, as texts. An empty text means that it is not set. */
export interface ChangedField {
  name: string;
  from: string;
  to: string;
}

/** The fields that differ between two definitions of a job. `isSparse` is that of `givenFields`. */
export function changedFields(before: object, after: object, isSparse = false): ChangedField[] {
  const [from, to] = [givenFields(before, isSparse), givenFields(after, isSparse)];
  return [...new Set([...Object.keys(from), ...Object.keys(to)])]
    .filter((name) => !submissionFields.includes(name))
    .flatMap((name) => {
      if (name === 'workflow') return changedSteps(from[name], to[name]);
      const field = { name, from: textOf(from[name], name), to: textOf(to[name], name) };
      return field.from === field.to ? [] : [field];
    });
}

/** The steps of a workflow that differ, each as a field of its own, and the other fields of the workflow. */
function changedSteps(before: unknown, after: unknown): ChangedField[] {
  const [from, to] = [before, after].map((workflow) => {
    const { steps = [], ...others } = (workflow ?? {}) as Workflow;
    return new Map<string, unknown>([
      ...Object.entries(others),
      ...steps.map((step) => [step.name ?? '', step] as const),
    ]);
  }) as [Map<string, unknown>, Map<string, unknown>];
  return [...new Set([...from.keys(), ...to.keys()])].flatMap((name) => {
    const field = { name: `workflow.${name}`, from: textOf(from.get(name)), to: textOf(to.get(name)) };
    return field.from === field.to ? [] : [field];
  });
}

function textOf(value: unknown, name = ''): string {
  // JSON has large numbers as texts.
  if (value === undefined || (value === '0' && !zeroIsValue.has(name))) return '';
  if (value instanceof Uint8Array) return bytesText(value);
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function bytesText(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return `0x${Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  }
}
