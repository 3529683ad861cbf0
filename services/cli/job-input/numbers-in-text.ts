import type { Type } from 'protobufjs';
import { dateInDigits } from '../options/parse-time.ts';

const numberType = /^(?:double|float|[su]?int\d\d)$/;
const numberForm = /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;
/** Pattern of a number such as 60.000, whose point separates thousands in many countries. */
const thousandsForm = /^[+-]?[1-9]\d{0,2}\.\d{3}$/;
/** Spreadsheets round numbers from this size on when they write them, such as a time to 1.89346E+12. */
const minRoundedNumber = 1e11;

/** Returns the number in a text such as "3" or "1E+00". Any other value stays, so that its check says what is expected. */
export function numberInText(value: unknown): unknown {
  if (typeof value !== 'string' || !numberForm.test(value)) return value;
  const number = Number(value);
  const isRounded = /e/i.test(value) && Math.abs(number) >= minRoundedNumber;
  return isRounded || thousandsForm.test(value) || dateInDigits.test(value) ? value : number;
}

/** Replaces texts by their numbers, in place and at any depth, in the fields that are numbers in the contract. */
export function convertNumberFields(message: unknown, type: Type): void {
  if (typeof message !== 'object' || message === null) return;
  const members = message as Record<string, unknown>;
  for (const name in members) {
    const field = Object.hasOwn(type.fields, name) ? type.fields[name]?.resolve() : undefined;
    if (field === undefined || field.map) continue;
    const value = members[name];
    if (field.resolvedType && 'fields' in field.resolvedType)
      for (const each of [value].flat()) convertNumberFields(each, field.resolvedType);
    else if (numberType.test(field.type)) {
      const convert = field.type.includes('int') ? wholeNumberInText : numberInText;
      members[name] = Array.isArray(value) ? value.map(convert) : convert(value);
    }
  }
}

function wholeNumberInText(value: unknown): unknown {
  const number = numberInText(value);
  return Number.isSafeInteger(number) ? number : value;
}
