/** The form of catalog entries in files: the name beside the fields, and durations and times as text. */
import { checkedEntry, messageOfKind, unpacked } from '../../../../shared/catalog/entries.ts';
import type { NamedKind } from '../../../../shared/catalog/kinds.ts';
import type { CatalogEntry__Output } from '../../../../shared/grpc/generated/lts/v1/CatalogEntry.ts';
import { refuse, type Values } from '../../../../shared/job/field-checks.ts';
import { givenFields } from '../../../../shared/job/given-fields.ts';
import { parseInstant } from '../../../../shared/schedule/instant.ts';
import { formatDuration, parseDuration } from '../../../../shared/time/duration.ts';
import { convertNumberFields } from '../../job-input/numbers-in-text.ts';
import { formatTime } from '../../output/output.ts';

const textForms = {
  duration: { format: formatDuration, parse: parseDuration, rule: 'give a duration such as 90s, 10m, 25h or 7d' },
  time: { format: formatTime, parse: parseInstant, rule: 'give a time with its zone, such as 2026-12-31T23:00:00Z' },
};

export function toFileForm({ asText = {}, fields }: NamedKind, entry: CatalogEntry__Output): Values {
  const given = givenFields(unpacked(entry.value).value);
  const shown = Object.keys(fields).flatMap((field) => {
    const [value, form] = [given[field], asText[field]];
    return value === undefined ? [] : [[field, form === undefined ? value : textForms[form].format(value as number)]];
  });
  return { name: entry.name, ...Object.fromEntries(shown) };
}

/** Reads and checks an entry of a file. A single value stands for a list of one. Throws LtsError. */
export function fromFileForm(kind: NamedKind, { name = '', ...given }: Values): { name: string; value: Values } {
  const { fields } = messageOfKind(kind);
  const read = Object.entries(given).map(([field, value]) => {
    if (typeof value !== 'string' || !Object.hasOwn(fields, field)) return [field, value];
    const form = kind.asText?.[field];
    if (form !== undefined) return [field, textForms[form].parse(value) ?? refuse(field, value, textForms[form].rule)];
    return [field, fields[field]?.repeated ? [value] : value];
  });
  const entry = Object.fromEntries(read) as Values;
  convertNumberFields(entry, messageOfKind(kind));
  return { name: name as string, value: checkedEntry(kind, name, entry) };
}
