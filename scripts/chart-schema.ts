/**
 * The schema of the chart's values, from `values.yaml` and the schemas of a node's configuration and a cluster file.
 * Helm enforces `values.schema.json`, which restricts only `cluster`. The templates refuse other unknown values with the
 * help of `known-values.json`, because only they can tell whether a parent chart shares its global values.
 */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import * as z from 'zod';
import { isPayload } from '../src/lib/index.ts';
import { clusterFileSchema } from '../src/server/config/cluster-file.ts';
import { nodeConfigSchema } from '../src/server/config/schema.ts';

const CHART = 'deploy/kubernetes/chart';

type Schema = z.core.JSONSchema.JSONSchema;
/** The names in a map, or in each item of a list; `true` if anything may be there. */
type Names = true | { [name: string]: Names };

export function chartSchemaFiles(): ReadonlyMap<string, string> {
  const node = jsonSchemaOf(nodeConfigSchema);
  const values = parse(readFileSync(`${CHART}/values.yaml`, 'utf8'));
  const known = namesInValues({ ...values, server: {} });
  const server = {
    ...namesInValues(values.server),
    // Kubernetes checks these.
    resources: true,
    config: namesIn(node),
    seal: namesIn(jsonSchemaOf(nodeConfigSchema.shape.seal.shape.slots)),
  };
  const files = {
    'values.schema.json': valuesSchema(node),
    'known-values.json': { ...known, server },
  };
  return new Map(
    Object.entries(files).map(([name, json]) => [`${CHART}/${name}`, JSON.stringify(json)]),
  );
}

function valuesSchema(node: Schema): Schema {
  const fields = propertiesOf(node);
  const file = jsonSchemaOf(clusterFileSchema, (schema) => {
    for (const [name, field] of Object.entries(propertiesOf(schema)))
      if (name in fields && Object.keys(field).length === 0) field.$ref = `#/definitions/${name}`;
    // A member may be just its host.
    if ('host' in propertiesOf(schema)) Object.assign(schema, { type: ['object', 'string'] });
  });
  const { $schema, required: _, ...cluster } = file;
  return {
    ...($schema && { $schema }),
    type: 'object',
    properties: {
      cluster: { ...cluster, anyOf: [{ maxProperties: 0 }, { required: ['regions'] }] },
    },
    definitions: Object.fromEntries(
      Object.entries(fields).map(([name, one]) => [name, partial(one)]),
    ),
  };
}

function jsonSchemaOf(source: z.ZodType, adjust?: (schema: Schema) => void): Schema {
  return z.toJSONSchema(source, {
    io: 'input',
    target: 'draft-7',
    override({ jsonSchema }) {
      // Go's regular expressions lack some of JavaScript's features, so the node checks the patterns.
      for (const keyword of ['pattern', 'format', 'default'])
        Reflect.deleteProperty(jsonSchema, keyword);
      adjust?.(jsonSchema);
    },
  });
}

const propertiesOf = (schema: Schema) => (schema.properties ?? {}) as Record<string, Schema>;

/** A region may set a part of a map, and remove a field with `null`. */
function partial(whole: Schema): Schema {
  const { required: _, ...schema } = whole;
  const inner = Object.entries(propertiesOf(schema)).map(([name, one]) => [name, partial(one)]);
  const properties = schema.properties && { properties: Object.fromEntries(inner) };
  return { if: { type: 'null' }, else: { ...schema, ...properties } };
}

function namesIn(schema: Schema): Names {
  if (isPayload(schema.items)) return namesIn(schema.items);
  const variants = (schema.oneOf ?? schema.anyOf ?? [schema]).map(propertiesOf);
  const fields = variants.flatMap((one) => Object.entries(one));
  return (
    fields.length === 0 || Object.fromEntries(fields.map(([name, one]) => [name, namesIn(one)]))
  );
}

/** A value whose default is an empty map takes any names. */
function namesInValues(values: object): Record<string, Names> {
  const namesOf = (value: unknown) =>
    isPayload(value) && Object.keys(value).length > 0 ? namesInValues(value) : true;
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, namesOf(value)]));
}
