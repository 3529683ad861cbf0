/** Describes the kinds of the catalog to the pages, which therefore need no code for a new kind. */
import type { Field } from 'protobufjs';
import { messageOfKind } from '../../shared/catalog/entries.ts';
import { catalogKinds, type NamedKind } from '../../shared/catalog/kinds.ts';
import { type Caller, groupsFor } from './login/callers.ts';
import type { FieldForm, FieldView, KindView } from './web/catalog/kind-view.ts';
import { alarmingKinds } from '../../shared/catalog/alert-rule.ts';
import { channelFormats } from '../../shared/catalog/channel.ts';
import { problemKind } from '../../shared/problems/problem-kinds.ts';
import { languages } from '../../shared/problems/problem-texts.ts';

const ruleKinds = alarmingKinds.filter((kind) => problemKind(kind).byRule);
const webhooks = ['webhook', 'alertmanager'];
const forFormats = (...values: string[]): Partial<FieldView> => ({ needs: { field: 'format', values } });
const forKinds = (...values: string[]): Partial<FieldView> => ({ needs: { field: 'on', values } });

/** Choices and conditions of form fields, by kind and name. The contract does not have them. */
const details: Readonly<Record<string, Partial<FieldView>>> = {
  'channel.format': { choices: channelFormats, isRequired: true },
  'channel.url': { isRequired: true },
  'channel.mail_to': { ...forFormats('mail'), isRequired: true },
  'channel.mail_from': forFormats('mail'),
  'channel.sign_with': forFormats(...webhooks, 'dingtalk', 'feishu'),
  'channel.language': { ...forFormats(...channelFormats.filter((each) => each !== 'heartbeat')), choices: languages },
  'channel.headers': { ...forFormats(...webhooks), form: 'pairs' },
  'channel.body_template': { ...forFormats(...webhooks), form: 'area' },
  'alert.on': { choices: [...new Set([...ruleKinds, ...alarmingKinds.toSorted()])] },
  'alert.after': forKinds('STARTS_LATE', 'RUNS_LONG', 'NOT_SUCCEEDED'),
  'alert.min_count': forKinds('FAILED', 'TIMED_OUT'),
  'alert.by': forKinds('NOT_SUCCEEDED'),
  'alert.time_zone': forKinds('NOT_SUCCEEDED'),
  'alert.calendar': forKinds('NOT_SUCCEEDED'),
  'alert.severity': { ...forKinds(...ruleKinds), choices: ['critical', 'warning'] },
  'calendar.rules': { form: 'rules' },
};

function formOf({ asText = {} }: NamedKind, { name, type, repeated, map }: Field): FieldForm {
  if (map || (repeated && type !== 'string')) return 'json';
  if (type === 'bool') return 'flag';
  if (type === 'string') return repeated ? 'list' : 'text';
  return asText[name] ?? (/^(u?int\d\d|double|float)$/.test(type) ? 'number' : 'json');
}

/** Returns all kinds with their fields, and the groups in which the caller may change their entries. */
export function kindViewsFor(caller: Caller): KindView[] {
  return catalogKinds.map((kind) => ({
    name: kind.name,
    plural: kind.plural,
    fields: messageOfKind(kind).fieldsArray.map((field) => ({
      name: field.name,
      form: formOf(kind, field),
      refersTo: kind.refersTo?.[field.name],
      ...details[`${kind.name}.${field.name}`],
    })),
    writableGroups: groupsFor(caller, {
      roles: kind.write,
      scope: kind.groupField || kind.isShared ? 'entry' : 'cluster',
    }),
  }));
}
