import { parse } from 'yaml';
import type { Output } from './session.ts';

/** Values that differ between two runs, even of the same programs. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN ([A-Z ]+)-----.*?-----END \1-----/gs, 'PEM'],
  [/\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:]+)/g, 'TIME'],
  [/\d{4}-\d\d-\d\d [\d:.]+ [+-]\d{4} \w+/g, 'GO-TIME'],
  [/\d\d \w{3} \d\d \d\d:\d\d \w+/g, 'SHORT-TIME'],
  [/\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/g, 'RANDOM'],
  [/\b[\da-f]{2}(?:[:-][\da-f]{2}){9,}/g, 'SERIAL'],
  [/[_-][\da-f]{8}\b/g, '_RANDOM'],
  [/(?<=(?:[Ii]ndex|Last ?Term|encryptions|Encryption Count):? +)\d+/g, 'NUMBER'],
  [/127\.0\.0\.1:\d+/g, 'ADDRESS'],
  [/(?<=Key \d: |Token:? +|creds\/\w+\/|login\/ana\/|password"?:? +"?)[^\s"]{16,}/g, 'RANDOM'],
  [/(?<![\w.+/-])(?=[\w.+/-]*[A-Z\d])(?![\w/-]*RANDOM)[\w.+/-]{22,}=*/g, 'RANDOM'],
  [/\b\d{10}\b/g, 'SECONDS'],
  // What remains of an hour.
  [/\b(?:1h|[45]\dm(?:\d+s)?)\b/g, 'HOUR'],
  [/\b3[0-6]\d\d\b/g, '3600'],
];

/**
 * Compares what a script can see: the exit status, the HTTP status in an error, and standard output without its padding.
 * @returns "- " and each line that `actual` lacks or has in another place, and "+ " and each line that it adds.
 */
export function differences(line: string, expected: Output, actual: Output): string[] {
  const wanted = linesOf(line, expected);
  const rest = linesOf(line, actual);
  const missing: string[] = [];
  let position = 0;
  for (const one of wanted) {
    const at = rest.indexOf(one, position);
    if (at < 0) missing.push(`- ${one}`);
    else {
      rest.splice(at, 1);
      position = at;
    }
  }
  return [...missing, ...rest.map((one) => `+ ${one}`)];
}

function linesOf(line: string, { status, stdout, stderr }: Output): string[] {
  const isDocument = /-format=(?:json|raw)/.test(line)
    ? /^[[{"]/.test(stdout)
    : line.includes('-format=yaml');
  const printed = isDocument
    ? leavesOf(parse(stdout), '').map(steady).sort()
    : steady(stdout)
        .split('\n')
        .map((one) => one.replace(/^=+ (.*) =+$/, '= $1 =').replace(/ {2,}/g, ' | '))
        .filter((one) => !/^[- |]*$/.test(one));
  // Vault prints these rows in a random order.
  if (/verify-sign|list-intermediates|health-check/.test(line)) printed.sort();
  const end = line.includes('-field=') && stdout.endsWith('\n') ? ['a final line break'] : [];
  return [`exit ${status}`, ...(/^Code: \d+/m.exec(stderr) ?? []), ...printed, ...end];
}

function steady(text: string): string {
  return VARYING.reduce((result, [pattern, name]) => result.replace(pattern, name), text);
}

function leavesOf(value: unknown, path: string): string[] {
  const members = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  if (members.length === 0) return [`${path}: ${JSON.stringify(value)}`];
  return members.flatMap(([name, member]) =>
    leavesOf(member, Array.isArray(value) ? `${path}[]` : `${path}>${name}`),
  );
}
