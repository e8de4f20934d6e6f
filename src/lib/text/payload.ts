/** The fields of a message of any type, by name. */
export type Payload = Readonly<Record<string, unknown>>;

/** Whether a parsed value is an object with fields, and not null or an array. */
export function isPayload(value: unknown): value is Payload {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Parses a JSON object; undefined for any other text. The parser's error is dropped, because it quotes the input. */
export function jsonObjectIn(
  text: string,
  parse: (json: string) => unknown = JSON.parse,
): Payload | undefined {
  try {
    const parsed = parse(text);
    return isPayload(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}
