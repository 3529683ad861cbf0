import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import protobuf from 'protobufjs';
import { packageRoot } from '../../shared/package-root.ts';
import { commonFirst, isPublic } from './field-order.ts';
import { generatedPage, inline, slug, table } from './markdown.ts';
import type { MethodName } from '../../shared/grpc/methods.ts';

const introduction = `All services, messages and enums of the package \`lts.v1\`, from [the proto files](../../proto/lts/v1). [The manual](../reference/contract.md) has
the everyday calls, and the rules that hold for all of them.`;

const everydayCalls: [purpose: string, name: MethodName][] = [
  ['Submit a [job](#fields-of-a-job), or create a schedule', 'JobService/SubmitJob'],
  ['Submit many', 'JobService/SubmitJobs'],
  ['Read a run', 'AdminService/GetInstance'],
  ['Wait for a run, or watch the results of a group', 'FeedbackService/WatchResults'],
  ['Cancel a run', 'JobService/CancelJob'],
  ['Run a failed job again', 'JobService/RetryJobs'],
  ['List runs, such as the ready or the executing ones', 'AdminService/ListInstances'],
  ['List schedules', 'ScheduleService/ListSchedules'],
  ['Count the jobs in the queues', 'AdminService/ListQueues'],
  ['Receive results', 'FeedbackService/WatchFeedback'],
  ['Acknowledge one result', 'FeedbackService/AckFeedback'],
  ['Find the leader', 'AdminService/GetCluster'],
];

type Item = protobuf.ReflectionObject;

const link = ({ name }: { name: string }): string => `[${name}](#${slug(name)})`;

function typeOf(field: protobuf.Field): string {
  const type = field.resolvedType === null ? field.type : link(field.resolvedType);
  if (field instanceof protobuf.MapField) return `map from ${field.keyType} to ${type}`;
  if (field.repeated) return `repeated ${type}`;
  if (field.options?.['proto3_optional'] === true) return `optional ${type}`;
  return field.partOf === null ? type : `${type}, in oneof \`${field.partOf.name}\``;
}

function methodRow(method: protobuf.Method): string[] {
  const side = (name: string, isStream = false): string => `${isStream ? 'stream of ' : ''}${link({ name })}`;
  return [
    `\`${method.name}\``,
    `${side(method.requestType, method.requestStream)} → ${side(method.responseType, method.responseStream)}`,
    inline(method.comment),
  ];
}

function membersOf(item: protobuf.ReflectionObject): string {
  if (item instanceof protobuf.Service)
    return table(['RPC', 'messages', 'meaning'], item.methodsArray.filter(isPublic).map(methodRow));
  if (item instanceof protobuf.Enum)
    return table(
      ['value', 'number', 'meaning'],
      Object.entries(item.values).map(([name, id]) => [`\`${name}\``, String(id), inline(item.comments[name] ?? '')]),
    );
  if (!(item instanceof protobuf.Type) || item.fieldsArray.length === 0) return '';
  return table(
    ['field', 'number', 'type', 'meaning'],
    commonFirst(item.fieldsArray.filter(isPublic), item.name === 'Job').map((field) => [
      `\`${field.name}\``,
      String(field.id),
      typeOf(field),
      inline(field.comment),
    ]),
  );
}

function partsOf(item: Item): Item[] {
  if (item instanceof protobuf.Service) return item.methodsArray;
  if (item instanceof protobuf.Type) return item.fieldsArray;
  if (item instanceof protobuf.Method) return [item.resolvedRequestType ?? [], item.resolvedResponseType ?? []].flat();
  const { resolvedType } = item as protobuf.Field;
  return resolvedType ? [resolvedType] : [];
}

/** Returns the services and types for users, and the types that only internal calls and fields lead to. */
function readContract(): { items: Item[]; internal: Item[] } {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(packageRoot, 'proto', target);
  const files = readdirSync(join(packageRoot, 'proto/lts/v1')).map((file) => `lts/v1/${file}`);
  root.loadSync(files, { keepCase: true, alternateCommentMode: true }).resolveAll();
  const items = root.define('lts.v1').nestedArray.toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
  const reached = new Set<Item>(items.filter((item) => item instanceof protobuf.Service));
  for (const item of reached) for (const part of partsOf(item).filter(isPublic)) reached.add(part);
  return { items: items.filter((item) => reached.has(item)), internal: items.filter((item) => !reached.has(item)) };
}

const sectionOf = (item: Item): string[] => [`### ${item.name}`, inline(item.comment), membersOf(item)];

/** Returns the chapter on the internal calls, fields and types. */
function internalBlocks(items: readonly Item[], internal: readonly Item[]): string[] {
  const rows = [...items, ...internal]
    .flatMap(partsOf)
    .filter((part) => !isPublic(part))
    .map((part) => [
      `\`${part.parent?.name}.${part.name}\``,
      part instanceof protobuf.Method ? (methodRow(part)[1] ?? '') : typeOf(part as protobuf.Field),
      inline(part.comment).replace(/^Internal[.:] /, ''),
    ]);
  return [
    '## Internal calls and fields',
    'Servers and worker libraries use these among themselves. Applications need none of them.',
    table(['call or field', 'type', 'meaning'], rows),
    ...internal.flatMap(sectionOf),
  ];
}

export function everydayCallsTable(): string {
  return table(
    ['to', 'call'],
    everydayCalls.map(([purpose, name]) => [purpose, `\`${name}\``]),
  );
}

/** Returns the index of the public calls, with a link to the proto file of each service. */
export function servicesTable(): string {
  const services = readContract().items.filter((item) => item instanceof protobuf.Service);
  return table(
    ['service', 'calls'],
    services.map(({ name, filename, methodsArray }) => [
      `[${name}](../../proto/lts/v1/${basename(filename ?? '')})`,
      methodsArray
        .filter(isPublic)
        .map((method) => `\`${method.name}\``)
        .join(', '),
    ]),
  );
}

/** Returns the public fields of a job with their comments. */
export function jobFieldsTable(): string {
  const job = readContract().items.find(({ name }) => name === 'Job') as protobuf.Type;
  return table(
    ['field', 'meaning'],
    commonFirst(job.fieldsArray.filter(isPublic), true).map(({ name, comment }) => [`\`${name}\``, inline(comment)]),
  );
}

/** Returns the path and the text of the site's page with the whole contract. */
export function contractPage(): [name: string, text: string] {
  const { items, internal } = readContract();
  const services = items.filter((item) => item instanceof protobuf.Service);
  const chapter = (title: string, chosen: readonly protobuf.ReflectionObject[]): string[] => [
    `## ${title}`,
    ...chosen.flatMap(sectionOf),
  ];
  const text = generatedPage('The contract in full', [
    introduction,
    `All services: ${services.map(link).join(', ')}.`,
    ...chapter('Services', services),
    ...chapter(
      'Messages',
      items.filter((item) => item instanceof protobuf.Type),
    ),
    ...chapter(
      'Enums',
      items.filter((item) => item instanceof protobuf.Enum),
    ),
    ...internalBlocks(items, internal),
  ]);
  return ['docs/site/contract.md', text];
}
