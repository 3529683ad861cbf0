import { sizeUnits } from '../config/size-units.ts';
import { refuse } from './field-checks.ts';

/*
 * Named amounts that workers offer and jobs need. An amount travels as a text, such as "0.5" or "2GiB", and is counted
 * in whole thousandths, so that sums are exact.
 */

/** Amounts in thousandths, sorted by name. */
export type Amounts = readonly (readonly [name: string, amount: number])[];

const maxNames = 8;
const nameForm = /^[A-Za-z][\w./-]{0,63}$/;
/** With the spellings of Kubernetes, such as 512Mi and 512M. */
const units: Record<string, number> = {
  ...sizeUnits,
  ...Object.fromEntries(Object.entries(sizeUnits).map(([unit, bytes]) => [unit.slice(0, -1), bytes])),
};
const amountForm = new RegExp(String.raw`^(\d{1,13})(?:\.(\d{1,3}))?(${Object.keys(units).join('|')})$`);
/** Maximum amount in thousandths. It is below 2^53. */
const maxAmount = 8 * sizeUnits.TiB * 1_000;

function parseAmount(text: string): number | undefined {
  const match = amountForm.exec(text);
  if (match === null) return undefined;
  const [, whole = '', decimals = '', unit = 'B'] = match;
  const amount = Number(whole + decimals.padEnd(3, '0')) * (units[unit] as number);
  return amount <= maxAmount ? amount : undefined;
}

/** Checks the resources of a job or a worker, and returns them with texts as amounts. Throws INVALID_ARGUMENT. */
export function resourcesCheck(value: unknown, field: string): Record<string, string> {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value)
    return refuse(field, value, 'give an object with amounts by name, such as { gpu: 1, memory: "8GiB" }');
  const entries = Object.entries(value);
  if (entries.length > maxNames) refuse(field, `${entries.length} names`, `give at most ${maxNames}`);
  const checked = entries.map(([name, amount]: [string, unknown]) => {
    if (!nameForm.test(name)) refuse(`a name in ${field}`, name, 'give a letter and up to 63 of A-Z a-z 0-9 . _ / -');
    const text = typeof amount === 'number' ? String(amount) : amount;
    if (typeof text === 'string' && parseAmount(text) !== undefined) return [name, text] as const;
    return refuse(
      `${field}.${name}`,
      amount,
      `give an amount from 0 to 8TiB with at most three decimals, such as 2, 0.5 or 512MiB; units are ${Object.keys(sizeUnits).join(', ')}`,
    );
  });
  return Object.fromEntries(checked);
}

/** Parses checked resources. An amount of 0 is left out. */
export function amountsOf(resources: Readonly<Record<string, string>>): Amounts {
  return Object.entries(resources)
    .map(([name, text]) => [name, parseAmount(text) ?? 0] as const)
    .filter(([, amount]) => amount > 0)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
}

/**
 * Formats thousandths as the shortest exact amount.
 *
 * @param sample another amount of the resource. The result has a unit only if this has one
 */
export function formatAmount(amount: number, sample: string): string {
  const choices = /\D$/.test(sample) && amount > 0 ? Object.entries(sizeUnits) : [['', 1] as const];
  return choices
    .filter(([, bytes]) => amount % bytes === 0)
    .map(([unit, bytes]) => `${amount / bytes / 1_000}${unit}`)
    .reduce((shortest, text) => (text.length < shortest.length ? text : shortest));
}
