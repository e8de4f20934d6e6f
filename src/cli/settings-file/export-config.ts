import { yamlOf } from '../../formats/yaml/index.ts';
import { type Payload, StrongroomError } from '../../lib/index.ts';
import {
  credentialFields,
  fileFields,
  fileName,
  identifyingFields,
  printable,
  withoutDefaults,
} from '../../vault/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { eachAtOnce } from '../migration/index.ts';
import { describedSettings, inFileOrder } from './described-settings.ts';
import { essentialValues } from './entry-values.ts';
import { POLICY, pathOf } from './kinds.ts';
import { type LiveEntry, LiveSettings, READS_AT_ONCE, refusalOf } from './live-settings.ts';
import { uncheckedText } from './plan-text.ts';

/** Prints the settings of the namespace. @returns the exit status. */
export async function exportConfig(cli: Cli): Promise<number> {
  const live = new LiveSettings(cli, { withKeys: cli.options.flag('keys') });
  await live.readAll();
  const all = [...live.entries().values()];
  const credentials = new Map<LiveEntry, readonly string[]>();
  await eachAtOnce(all, READS_AT_ONCE, async (entry) => {
    const known = await knownCredentials(live, entry);
    if (known.length > 0) credentials.set(entry, known);
  });
  const document: Record<string, Payload | Payload[]> = {};
  const notes = new Map<string, string>();
  const variables = new Set<string>();
  for (const entry of inFileOrder(new Set([...describedSettings(all), ...credentials.keys()]))) {
    const { kind } = entry;
    const path = pathOf(entry);
    const fields = exportedFields(entry, credentials.get(entry) ?? [], variables);
    const list = document[path];
    if (Array.isArray(list)) list.push(fields);
    else document[path] = identifyingFields(kind).length > 0 ? [fields] : fields;
    const unknown = credentialFields(kind).map((field) => fileName(kind, field));
    if (unknown.length > 0 && !credentials.has(entry))
      notes.set(path, `# Not exported, if set: ${unknown.join(', ')}\n`);
  }
  const gaps = uncheckedText(live.unchecked);
  const blocks = () =>
    Object.entries(document).map(
      ([path, fields]) => (notes.get(path) ?? '') + yamlOf({ [path]: fields }, { folds: false }),
    );
  const table = () => gaps.replace(/^(?=.)/gm, '# ') + (blocks().join('\n') || '{}\n');
  cli.print({ document, table });
  cli.io.err(gaps);
  return gaps === '' ? exitStatus.ok : exitStatus.server;
}

/** @param variables the names that other credentials have taken. */
function exportedFields(
  entry: LiveEntry,
  credentials: readonly string[],
  variables: Set<string>,
): Payload {
  const { kind } = entry;
  // A field of a key counts only if the file names it.
  const stated = kind.declared.isOfKeys ? entry.values : withoutDefaults(entry);
  const values = { ...essentialValues(entry), ...stated };
  for (const field of Object.keys(kind.fields)) {
    const value = values[field];
    // The line break makes it block text.
    if (kind === POLICY && typeof value === 'string')
      values[field] = value.replace(/\r\n/g, '\n').replace(/\n*$/, '\n');
    // The cluster sorts these by their ids.
    if (Array.isArray(value) && kind.declared.refersTo?.[field])
      values[field] = value.map(String).sort();
    if (!credentials.includes(field) && printable(field, value) === value) continue;
    let variable = `${entry.key}_${fileName(kind, field)}`.toUpperCase().replace(/\W+/g, '_');
    while (variables.has(variable)) variable += '_';
    variables.add(variable);
    values[field] = `env:${variable}`;
  }
  return fileFields(kind.fields, values);
}

/** No read says which credentials a setting has, but its history names those that were written. */
async function knownCredentials(live: LiveSettings, entry: LiveEntry): Promise<readonly string[]> {
  const { kind } = entry;
  if (credentialFields(kind).length === 0) return [];
  const history = await live.history(entry).catch(refusalOf);
  if (history instanceof StrongroomError) return [];
  const start = history.versions.findLastIndex(({ action }) => action === 'deleted') + 1;
  const written = history.versions.slice(start).flatMap(({ credentials }) => credentials);
  return credentialFields(kind).filter((field) => written.includes(fileName(kind, field)));
}
