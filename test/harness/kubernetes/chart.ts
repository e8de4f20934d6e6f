import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { jsonOf } from '../../../src/delivery/templates/functions/json.ts';
import { GoTemplate, goFunction } from '../../../src/formats/go-template/index.ts';
import type { ApiServer } from './api-server.ts';
import { builtInKinds, pathOf, type Thing } from './places.ts';

const chart = 'deploy/kubernetes/secrets-chart';
/** Helm's functions that the chart uses. */
const functions = {
  sha256sum: goFunction(['text'], (text) => createHash('sha256').update(text).digest('hex')),
  toJson: goFunction(['value'], (value) => jsonOf(value, { isEscaped: true })),
  quote: goFunction(['text'], (value) => JSON.stringify(value)),
  dir: goFunction(['text'], (value) => posix.dirname(value)),
};
export const chartValues: Thing = parse(readFileSync(`${chart}/values.yaml`, 'utf8'));
export const chartNamespace = 'strongroom';

/**
 * The output of `helm template strongroom`.
 * @throws Error if Kubernetes couldn't read its YAML.
 */
export function renderedChart(values: Thing = chartValues): readonly Thing[] {
  const folder = `${chart}/templates`;
  const templates = readdirSync(folder).filter((name) => name.endsWith('.yaml'));
  return templates.flatMap((name) => {
    const text = readFileSync(`${folder}/${name}`, 'utf8');
    const data = { Release: { Name: 'strongroom', Namespace: chartNamespace }, Values: values };
    const documents = parseAllDocuments(new GoTemplate(text, functions).render(data), {
      // Field names must be texts, because Kubernetes can't read `{ { a } }`.
      stringKeys: true,
    });
    return [...documents].flatMap((one) => {
      if (one.errors.length > 0) throw new Error(`${name}: ${one.errors.join('; ')}`);
      return one.toJS() ?? [];
    });
  });
}

/** Installs the whole chart like `helm install`, but doesn't start the pods of its workloads. */
export function installChart(cluster: ApiServer): void {
  const values = { ...chartValues, csi: { ...chartValues.csi, enabled: true } };
  for (const object of renderedChart(values)) {
    const kind = builtInKinds.find((one) => one.kind === object.kind);
    if (kind === undefined) throw new Error(`There is no kind ${object.kind}`);
    const { namespace, name } = object.metadata;
    cluster.put(pathOf({ ...kind, namespace, name }), object);
  }
}
