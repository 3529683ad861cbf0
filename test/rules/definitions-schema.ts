import { join } from 'node:path';
import protobuf from 'protobufjs';
import { fieldsWhere, jobFieldNamed } from '../../shared/job/job-fields.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { submissionFields } from '../../shared/job/given-fields.ts';
import { messageOfKind } from '../../shared/catalog/entries.ts';
import { catalogKinds, type NamedKind } from '../../shared/catalog/kinds.ts';

/** The JSON schema by which editors check and complete the files of `lts apply`. It follows from the contract. */
export const schemaFile = 'docs/reference/definitions.schema.json';

const numbers = ['int32', 'int64', 'uint32', 'uint64', 'double', 'float'];
/** Fields that a file has in another form, or that have no meaning there. */
const ofCalls = [...submissionFields, ...fieldsWhere(({ writer }) => writer !== 'anyone')];
/** Texts of the contract that a file may also have as other values. */
const looseTypes: Readonly<Record<string, object>> = {
  '.lts.v1.Condition.equals': { type: ['string', 'number', 'boolean'] },
  '.lts.v1.Placement.resources': { type: ['string', 'number'] },
};
const payloads = {
  payload: { type: 'string', description: 'The payload as base64.' },
  payload_text: { type: 'string', description: 'The payload as a text.' },
  payload_json: { description: 'The payload, which is sent as JSON.' },
};

/** Returns the text of the schema. */
export function definitionsSchema(): string {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, target) => join(packageRoot, 'proto', target);
  root.loadSync(['lts/v1/admin_service.proto', 'lts/v1/catalog_service.proto'], {
    keepCase: true,
    alternateCommentMode: true,
  });
  root.resolveAll();
  const definitions: Record<string, object> = {};
  const schemaOf = (field: protobuf.Field): object => {
    const { resolvedType: type } = field;
    if (numbers.includes(field.type)) return { type: 'number' };
    if (field.type === 'bool') return { type: 'boolean' };
    if (type instanceof protobuf.Enum)
      return { enum: Object.keys(type.values).filter((name) => !name.endsWith('_UNSPECIFIED')) };
    if (!(type instanceof protobuf.Type)) return { type: 'string' };
    if (!(type.name in definitions)) {
      // Steps of a workflow have jobs, which can have workflows.
      definitions[type.name] = {};
      definitions[type.name] = messageOf(type);
    }
    return { $ref: `#/definitions/${type.name}` };
  };
  const messageOf = (type: protobuf.Type): object => ({
    type: 'object',
    additionalProperties: false,
    properties: {
      ...Object.fromEntries(
        type.fieldsArray
          .filter(({ name }) => type.name !== 'Job' || typeof jobFieldNamed(name)?.inSteps === 'string')
          .map((field) => [field.name, propertyOf(field)]),
      ),
      ...(type.name === 'Job' ? payloads : {}),
    },
  });
  const propertyOf = (field: protobuf.Field): object => {
    const one = looseTypes[field.fullName] ?? schemaOf(field);
    // A bare name means a step that must have succeeded.
    if (field.fullName === '.lts.v1.Step.after') return { type: 'array', items: { anyOf: [{ type: 'string' }, one] } };
    const value =
      field instanceof protobuf.MapField
        ? { type: 'object', additionalProperties: one }
        : field.repeated
          ? { type: 'array', items: one }
          : one;
    const description = field.comment?.replaceAll(/\s+/g, ' ');
    // Beside $ref, editors ignore other members.
    return '$ref' in value ? { allOf: [value], description } : { ...value, description };
  };
  const entryOf = (
    name: string,
    without: readonly string[],
    more: object,
    required: readonly string[],
  ): { type: 'array'; items: object } => {
    const fields = root.lookupType(`lts.v1.${name}`).fieldsArray.filter((field) => !without.includes(field.name));
    const properties = { ...Object.fromEntries(fields.map((field) => [field.name, propertyOf(field)])), ...more };
    return { type: 'array', items: { type: 'object', required, additionalProperties: false, properties } };
  };
  const listOfKind = (kind: NamedKind): object => {
    const type = root.lookupType(`lts.v1.${messageOfKind(kind).name}`);
    const asText = Object.keys(kind.asText ?? {}).map((name) => [
      name,
      { ...propertyOf(type.fields[name] as protobuf.Field), type: ['string', 'number'] },
    ]);
    const name = { type: 'string', description: `Name of the ${kind.name}.` };
    return entryOf(type.name, [], { name, ...Object.fromEntries(asText) }, ['name']);
  };
  const group = {
    node_group: { type: 'string', description: 'Name of the group.' },
    keys: {
      type: 'object',
      description: 'Own limits by key. Keys that it does not name lose theirs. Without it, all keep theirs.',
      additionalProperties: entryOf('KeyLimits', ['paused'], {}, []).items,
    },
  };
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Definitions for lts apply',
    type: 'object',
    patternProperties: { '^x-': {} },
    additionalProperties: false,
    properties: {
      groups: entryOf('GroupLimits', ['paused'], group, ['node_group']),
      jobs: entryOf('Job', ofCalls, payloads, ['task_id', 'node_group']),
      ...Object.fromEntries(catalogKinds.map((kind) => [kind.list, listOfKind(kind)])),
    },
    definitions,
  };
  return `${JSON.stringify(schema, null, 2)}\n`;
}
