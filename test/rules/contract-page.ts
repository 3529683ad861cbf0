import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import protobuf from 'protobufjs';
import { packageRoot } from '../../shared/package-root.js';
import { generatedPage, inline, slug, table } from './markdown.js';

const introduction = `The gRPC services, messages and enums of the package \`lts.v1\`, from [the proto files](../../proto/lts/v1). The contract only grows within
\`v1\`. It calls a run an \`Instance\`. See also [errors](errors.md), [JSON over HTTP](../guides/other-languages.md#json-over-http) and
[the worker protocol](worker-protocol.md).`;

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
  if (item instanceof protobuf.Service) return table(['RPC', 'messages', 'meaning'], item.methodsArray.map(methodRow));
  if (item instanceof protobuf.Enum)
    return table(
      ['value', 'number', 'meaning'],
      Object.entries(item.values).map(([name, id]) => [`\`${name}\``, String(id), inline(item.comments[name] ?? '')]),
    );
  if (!(item instanceof protobuf.Type) || item.fieldsArray.length === 0) return '';
  return table(
    ['field', 'number', 'type', 'meaning'],
    item.fieldsArray.map((field) => [`\`${field.name}\``, String(field.id), typeOf(field), inline(field.comment)]),
  );
}

/** Returns the path and the text of the reference of the contract. */
export function contractPage(): [name: string, text: string] {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(packageRoot, 'proto', target);
  const files = readdirSync(join(packageRoot, 'proto/lts/v1')).map((file) => `lts/v1/${file}`);
  root.loadSync(files, { keepCase: true, alternateCommentMode: true }).resolveAll();
  const items = root.define('lts.v1').nestedArray.toSorted((a, b) => a.name.localeCompare(b.name, 'en'));
  const services = items.filter((item) => item instanceof protobuf.Service);
  const chapter = (title: string, chosen: readonly protobuf.ReflectionObject[]): string[] => [
    `## ${title}`,
    ...chosen.flatMap((item) => [`### ${item.name}`, inline(item.comment), membersOf(item)]),
  ];
  const text = generatedPage('The gRPC contract', [
    introduction,
    `Services: ${services.map(link).join(', ')}. Most users start with the message [Job](#job).`,
    ...chapter('Services', services),
    ...chapter(
      'Messages',
      items.filter((item) => item instanceof protobuf.Type),
    ),
    ...chapter(
      'Enums',
      items.filter((item) => item instanceof protobuf.Enum),
    ),
  ]);
  return ['docs/reference/contract.md', text];
}
