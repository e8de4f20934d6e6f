const KINDS: Readonly<Record<string, string>> = {
  object: 'a map',
  record: 'a map',
  array: 'a list',
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  null: 'nothing',
};

/**
 * Rewords a schema error for users who know their file but not the schema.
 *
 * @param message of one issue, such as "Invalid input: expected string, received array".
 */
export function schemaFault(message: string): string {
  const text = message.replace(/^Invalid input: /, '');
  const [, wanted, input] = /^expected (\w+), received (\w+)$/.exec(text) ?? [];
  if (wanted === undefined || input === undefined) return text;
  if (input === 'undefined') return 'is missing';
  return `is ${KINDS[input] ?? input} instead of ${KINDS[wanted] ?? wanted}`;
}
