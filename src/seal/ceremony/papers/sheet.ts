import { type Fact, spoken } from '../transcript/index.ts';

/**
 * Returns an HTML document to print. It loads nothing.
 * @param digest hex that identifies the document. Every page shows its beginning, so pages cannot be mixed up.
 */
export function sheet(
  kind: 'Script' | 'Transcript' | 'Rehearsal',
  title: string,
  digest: string,
  body: string,
): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width">
<title>${text(title)}</title>
<style>${STYLE}@page { @bottom-left { content: "${kind} ${hexOr(digest).slice(0, 32)}"; } }</style>
</head>
<body>
${body}
</body>
</html>
`;
}

export const REHEARSAL_MARK =
  '<p class="mark">REHEARSAL: this is not the record of a real ceremony</p>';

/** Escapes a value. It takes any type, because a transcript may contain anything. */
export const text = (value: unknown): string =>
  String(value).replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);

export const list = (items: readonly string[]): string =>
  items.length === 0 ? '' : `<ul>${items.map((item) => `<li>${text(item)}</li>`).join('')}</ul>`;

/** An empty cell leaves space to write by hand. */
export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const head = headings.map((heading) => `<th>${text(heading)}</th>`).join('');
  const body = rows.map(
    (row) => `<tr>${row.map((cell) => `<td>${text(cell)}</td>`).join('')}</tr>`,
  );
  return `<table><thead><tr>${head}</tr></thead>\n${body.join('\n')}</table>`;
}

export function factTable(facts: readonly Fact[]): string {
  const rows = facts.map(
    ([label, value]) => `<tr><th>${text(label)}</th><td>${text(value)}</td></tr>`,
  );
  return rows.length === 0 ? '' : `<table class="facts">${rows.join('\n')}</table>`;
}

/** Fields to fill in by hand. */
export const blanks = (...labels: readonly string[]): string =>
  factTable(labels.map((label) => [label, '']));

export const wordsOf = (digest: unknown): string => spoken(hexOr(digest));

export const utc = (time: string): string => `${time.slice(0, 19).replace('T', ' ')} UTC`;

const hexOr = (value: unknown): string =>
  typeof value === 'string' && /^(?:[0-9a-f]{2})*$/.test(value) ? value : '';

const STYLE = `
@page { margin: 16mm 16mm 20mm; font: 8pt sans-serif; @bottom-right { content: "Page " counter(page) " of " counter(pages); } }
body { font: 10pt/1.4 system-ui, sans-serif; max-width: 54em; margin: 3em auto; padding: 0 1px; color: #111; overflow-wrap: break-word; }
@media print { body { margin: 0; max-width: none; } }
h1, h2, h3 { line-height: 1.2; break-after: avoid; }
h2 { margin: 1.4em 0 .5em; font-size: 13pt; }
h3 { margin: 1.2em 0 .2em; font-size: 11pt; }
p { margin: .4em 0; }
table { border-collapse: collapse; width: 100%; margin: .5em 0; font-size: 9pt; }
th, td { text-align: left; vertical-align: top; padding: .3em .5em; border: 1px solid #888; }
td:empty { height: 2.8em; min-width: 9em; }
.facts { table-layout: fixed; }
.facts th { width: 30%; }
.facts td:empty { height: 4.4em; }
.steps > tbody > tr > td:empty { min-width: 4em; }
.steps .facts th { font-weight: normal; }
.box { display: block; width: 1.2em; height: 1.2em; margin: .3em auto; border: 1.5px solid #111; }
pre { font: 9pt ui-monospace, monospace; white-space: pre-wrap; }
tr, section { break-inside: avoid; }
article + article { break-before: page; }
.words { font-size: 13pt; }
.when { color: #555; }
.good { border-left: 4px solid #2a7; padding-left: 1em; }
.bad { border-left: 4px solid #c22; padding-left: 1em; font-weight: bold; }
.mark { font-weight: bold; color: #c22; border: 3px solid #c22; padding: .5em; text-align: center; }
`;
