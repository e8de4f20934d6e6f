import { inTurns } from '../../../lib/index.ts';
import type { JsonObject } from '../fields/json.ts';

const LINES_PER_TURN = 1000;
const SAMPLE = /^(\w+)(?:\{(.*)\})? (\S+)$/;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

/**
 * Metrics in the form that collectors of Vault read. Vault's totals cover ten seconds, and these begin with
 * the start of the node. Histograms are reduced to their totals.
 * @param text the metrics in the format of Prometheus.
 */
export async function metricsAsJson(text: string, nowMs: number): Promise<JsonObject> {
  const gauges: JsonObject[] = [];
  const counters: JsonObject[] = [];
  const sums = new Map<string, number>();
  const samples: JsonObject[] = [];
  let kind = '';
  let family = '';
  const readLine = (line: string): void => {
    if (line.startsWith('# TYPE ')) [, , family = '', kind = ''] = line.split(' ');
    const [, name = '', labels = '', number = ''] = SAMPLE.exec(line) ?? [];
    const value = Number(number);
    if (name === '' || !Number.isFinite(value)) return;
    if (kind === 'gauge') gauges.push({ Name: name, Value: value, Labels: labelsOf(labels) });
    else if (kind === 'counter')
      // The count is rounded, because Vault's metric collectors reject fractions.
      counters.push({
        Name: name,
        Count: Math.floor(value),
        Sum: value,
        Labels: labelsOf(labels),
      });
    else if (name === `${family}_sum`) sums.set(labels, value);
    else if (name === `${family}_count`) {
      // In the Prometheus format a histogram's count follows its sum, so the sum is known by now.
      const sum = sums.get(labels) ?? 0;
      const mean = value === 0 ? 0 : sum / value;
      samples.push({
        Name: family,
        Count: value,
        Sum: sum,
        Mean: mean,
        Labels: labelsOf(labels),
      });
    }
  };
  for await (const lines of inTurns(text.split('\n'), LINES_PER_TURN)) lines.forEach(readLine);
  const timestamp = new Date(nowMs).toISOString().replace(/T(.*)\..*/, ' $1 +0000 UTC');
  return {
    Timestamp: timestamp,
    Gauges: gauges,
    Points: [],
    Counters: counters,
    Samples: samples,
  };
}

function labelsOf(text: string): JsonObject {
  return Object.fromEntries(
    [...text.matchAll(LABEL)].map(([, name = '', value = '']) => [
      name,
      value.replace(/\\(.)/g, (_, sign: string) => (sign === 'n' ? '\n' : sign)),
    ]),
  );
}
