import { isSealWrapped } from '../../../barrier/index.ts';
import { hasCode, invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageSpec,
  message,
  type Operation,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { PAGE_LIMIT_MAX } from '../../../vault/plugin/index.ts';
import { foldedText } from './name-index.ts';
import type { SearchDeps } from './search-deps.ts';
import {
  CATCH_UP_MS,
  FOUND_DEFAULT,
  type SearchRequest,
  searchRequest,
  type VisibleSecret,
  visibleSecrets,
  warningsOf,
} from './visible-secrets.ts';

/** Limits for one request. Field names are part of the encrypted values, so no index has them. */
const SECRETS_MAX = 2_000;
const BYTES_MAX = 8 * 1024 * 1024;
/** Limit for the field names of one secret in a response. */
const FIELDS_MAX = 20;

const hit = message('SearchFieldHit', {
  path: { type: 'string', sensitive: true, about: 'With its mount, such as "secret/team/db"' },
  fields: {
    type: { list: 'string' },
    sensitive: true,
    about: `The names of its matching fields; at most ${FIELDS_MAX}`,
  },
});

const response = {
  revision,
  found: { type: { list: { message: hit } }, about: 'Sorted by mount and path' },
  next: {
    type: 'string',
    sensitive: true,
    about: 'If not empty, the search is incomplete: send this as `after` to continue',
  },
  warnings: { type: { list: 'string' }, about: 'Warnings, if the result may be incomplete' },
} as const satisfies MessageSpec;

/** `search.findFields`: finds secrets by the names of their fields. Values are never compared. */
export function findFieldsOperation(deps: SearchDeps): Operation {
  return defineOperation({
    name: 'search.findFields',
    summary:
      'Finds secrets by the name of a field, among those that the caller may both list and read',
    pathTemplate: 'sys/search/fields',
    // The handler checks the caller's rights for each secret.
    capability: 'none',
    request: {
      ...searchRequest,
      text: {
        ...searchRequest.text,
        about: 'Words to find in the name of one field; all must match; case-insensitive',
      },
    },
    response,
    run: { kind: 'read', handle: (context, request) => findFields(deps, context, request) },
  });
}

async function findFields(deps: SearchDeps, context: ReadContext, request: SearchRequest) {
  const words = foldedText(request.text).match(/\S+/g);
  if (words === null) throw invalidRequest('Cannot search: the query is empty');
  await deps.pace.catchUp(context.namespace.uuid, CATCH_UP_MS);
  const limit = Math.min(request.limit || FOUND_DEFAULT, PAGE_LIMIT_MAX);
  const guard = context.secrets;
  const found: { readonly path: string; readonly fields: readonly string[] }[] = [];
  const warnings = new Set(warningsOf(deps.pace, context));
  let [secrets, bytes, last] = [0, 0, ''];
  for await (const secret of visibleSecrets(deps, context, request, [])) {
    if (found.length === limit || secrets === SECRETS_MAX || bytes >= BYTES_MAX)
      return { found, next: last, warnings: [...warnings] };
    const { mount, name, path } = secret;
    secrets++;
    last = path;
    const location = { mount, path: name };
    if (!guard.mightIfApproved(location)) continue;
    const stored = await fieldsOf(context, secret, warnings);
    if (stored === undefined) continue;
    bytes += stored.bytes;
    const fields = stored.names.filter((field) => {
      const folded = foldedText(field);
      return words.every((word) => folded.includes(word));
    });
    // `may` decides. It comes last because it counts as a use of the rule, and one search would mark all rules as used.
    if (fields.length === 0 || !guard.may(location)) continue;
    guard.read(location, 'inspect');
    found.push({ path, fields: fields.slice(0, FIELDS_MAX) });
  }
  return { found, warnings: [...warnings] };
}

/** The fields of a secret; undefined if it has none, or if it is skipped with a warning. */
async function fieldsOf(
  { storage, nowMs }: ReadContext,
  { mount, searching, name }: VisibleSecret,
  warnings: Set<string>,
) {
  if (isSealWrapped(mount.uuid)) {
    warnings.add('Seal-wrapped mounts were not searched, because each secret would need the HSM');
    return undefined;
  }
  try {
    return await searching.fields?.({ storage, mount, nowMs }, name);
  } catch (error) {
    if (!hasCode(error, 'barrier.tampered')) throw error;
    warnings.add('Damaged secrets were not searched');
    return undefined;
  }
}
