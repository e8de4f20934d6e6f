import type { Difference } from './observations.ts';
import type { Finding, Play, Search } from './search.ts';
import type { Side } from './side.ts';

const TEXT_MAX = 400;
const REQUESTS_MAX = 12;

export function findingText(
  area: string,
  { difference, count, afterMs, play, repeats }: Finding,
): string {
  if (play === undefined) return `\n${differenceText(difference)}  record: ${difference.about}\n`;
  const seen = `${count} times, first after ${Math.ceil(afterMs / 1000)} s`;
  const requests = play.ours.requests.slice(0, difference.sent).slice(-REQUESTS_MAX);
  const input = JSON.stringify(play.input).replaceAll("'", '\\u0027');
  return [
    `\n${differenceText(difference, ` (${seen}${repeats ? '' : '; it did not repeat'})`)}`,
    ...requests.map((request) => `    ${requestText(request)}\n`),
    `  --area ${area} --replay '${input}'\n`,
  ].join('');
}

export function differenceText(difference: Difference, note = ''): string {
  const { direction, label, at, ours, vault, message, vaultMessage } = difference;
  const result = (value: unknown, error: string) => {
    if (direction !== 'other result') return value === true ? 'allowed' : `refused: ${cut(error)}`;
    return cut(error || (JSON.stringify(value) ?? 'absent'));
  };
  const title = `${direction}: ${label}${at === '' ? '' : `, ${at}`}${note}`;
  return `${title}\n  ours:  ${result(ours, message)}\n  Vault: ${result(vault, vaultMessage)}\n`;
}

export function playText({ ours, vault }: Play): string {
  const lines = [ours, vault].flatMap(({ name, requests, observations }) => [
    `${name}:`,
    ...requests.flatMap((request, index) => [
      `  ${requestText(request)}`,
      `      ${request.reply.message || cut(JSON.stringify(request.reply.body?.auth ?? request.reply.data))}`,
      ...observations.flatMap((one) =>
        one.sent === index + 1 && one.kind === 'value'
          ? [`      ${one.label}: ${JSON.stringify(one.value)}`]
          : [],
      ),
    ]),
  ]);
  return `${lines.join('\n')}\n`;
}

export function verdictsText({ verdicts }: Search): string {
  return [...verdicts]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(
      ([label, { allowed, refused, differing }]) =>
        `  ${label}: ${allowed} allowed, ${refused} refused, ${differing} differing\n`,
    )
    .join('');
}

function requestText({ method, path, body, options, reply }: Side['requests'][number]): string {
  const { token, headers, from, certificate } = options;
  const caller = token === '' ? 'without a token' : token && `as ...${token.slice(-4)}`;
  const parts = [method, path, caller, certificate && 'with a certificate', from && `from ${from}`];
  const sent = [...parts, JSON.stringify(headers), cut(body)].filter(Boolean).join(' ');
  return `${sent} -> ${reply.status}`;
}

function cut(text: string): string {
  const short = text.replace(/(-----BEGIN [A-Z ]+-----)[^-]+-----END [A-Z ]+-----/g, '$1...');
  return short.length > TEXT_MAX ? `${short.slice(0, TEXT_MAX)}...` : short;
}
