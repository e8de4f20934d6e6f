/** A `catch` block or callback, up to the brace with the same indentation. */
const HANDLER = /^( *)(?! ).*catch(?: |\((?:async )?)\((\w+).*\{\n([\s\S]*?)^\1\}/gm;

/** The lines of handlers that accept any `StrongroomError`, and neither look at it nor pass it on. */
export function catchAlls(source: string): readonly number[] {
  return [...source.matchAll(HANDLER)].flatMap(({ 2: name, 3: body = '', index }) => {
    const test = `${name} instanceof StrongroomError`;
    const rest = body.replace(RegExp(`//.*|${name} instanceof|throw ${name};`, 'g'), '');
    const isAccepted = body.includes(`!(${test}`) || RegExp(`${test}.*\\)\\s+return`).test(body);
    const isUsed = RegExp(`\\b${name}\\b`).test(rest);
    return isAccepted && !isUsed ? [source.slice(0, index).split('\n').length] : [];
  });
}
