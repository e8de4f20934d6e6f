import type { Details } from './connection-fields.ts';

/**
 * Converts statements from an HTTP request to a list. They are stored and returned exactly as they were written,
 * because Terraform compares the two.
 */
function statementsSent(sent: unknown): { readonly items: readonly unknown[] } {
  const list = Array.isArray(sent) ? sent : [sent ?? ''];
  return { items: list.filter((item) => item !== '') };
}

/** Decodes the statements: each text may be in base64, or a JSON list. */
export function statementsIn(written: readonly string[]): readonly string[] {
  return written.flatMap((one) => {
    const text = decoded(one);
    return (listIn(text) ?? [text]).filter((statement) => statement !== '');
  });
}

/** The statements for a connection. An external plug-in gets them as they were written, because it has its own syntax. */
export function statementsFor(
  { details }: { readonly details: Pick<Details, 'external'> },
  written: readonly string[],
): readonly string[] {
  return details.external === undefined ? statementsIn(written) : written;
}

function listIn(text: string): readonly string[] | undefined {
  if (!/^\s*\[/.test(text)) return undefined;
  try {
    const parsed: unknown = JSON.parse(text);
    return Array.isArray(parsed) ? parsed.map(String) : undefined;
  } catch {
    return undefined;
  }
}

/** Decodes a statement if it is in base64. A plain statement is recognized by its spaces, which base64 never has. */
function decoded(sent: string): string {
  if (sent.length < 8 || !/^[A-Za-z0-9+/]+={0,2}$/.test(sent)) return sent;
  const text = Buffer.from(sent, 'base64').toString();
  return /^[\t\n\r\x20-\x7e\u00a0-\uffff]*$/.test(text) && /\s/.test(text) ? text : sent;
}

export const statementsField = (about: string) =>
  ({
    type: { list: 'string' },
    max: 64,
    itemMax: 65_536,
    fromHttp: statementsSent,
    about,
  }) as const;
