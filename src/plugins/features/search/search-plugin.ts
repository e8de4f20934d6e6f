import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageSpec,
  message,
  moreField,
  type Plugin,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { PAGE_LIMIT_MAX } from '../../../vault/plugin/index.ts';
import { browseOperation } from './browse.ts';
import { findFieldsOperation } from './find-fields.ts';
import { searchWords } from './name-index.ts';
import type { SearchDeps } from './search-deps.ts';
import {
  CATCH_UP_MS,
  FOUND_DEFAULT,
  type SearchRequest,
  searchRequest,
  visibleSecrets,
  warningsOf,
} from './visible-secrets.ts';

const hit = message('SearchHit', {
  path: { type: 'string', sensitive: true, about: 'With its mount, such as "secret/team/db"' },
  inMetadata: { type: 'bool', about: 'Whether a word was only found in its custom metadata' },
});

const searchResponse = {
  revision,
  found: { type: { list: { message: hit } }, about: 'Sorted by mount and path' },
  more: moreField,
  warnings: { type: { list: 'string' }, about: 'Warnings, if the result may be incomplete' },
} as const satisfies MessageSpec;

/** `search.find`: finds the secrets in all folders that the caller may list. */
export function searchPlugin(deps: SearchDeps): Plugin {
  return {
    kind: 'system',
    type: 'search',
    about: 'Finds secrets by any part of their path or custom metadata.',
    operations: [
      defineOperation({
        name: 'search.find',
        summary:
          'Finds secrets by any part of their path or custom metadata, among those that the caller may list',
        pathTemplate: 'sys/search',
        // The result contains only what the caller may see in the folder and the metadata of each secret.
        capability: 'none',
        request: searchRequest,
        response: searchResponse,
        run: { kind: 'read', handle: (context, request) => find(deps, context, request) },
      }),
      browseOperation(deps),
      findFieldsOperation(deps),
    ],
  };
}

async function find(deps: SearchDeps, context: ReadContext, request: SearchRequest) {
  const { pace } = deps;
  const words = searchWords(request.text);
  if (words.length === 0) {
    throw invalidRequest('Cannot search: the query is empty');
  }
  await pace.catchUp(context.namespace.uuid, CATCH_UP_MS);
  const limit = Math.min(request.limit || FOUND_DEFAULT, PAGE_LIMIT_MAX);
  const found: { readonly path: string; readonly inMetadata: boolean }[] = [];
  for await (const { path, inMetadata } of visibleSecrets(deps, context, request, words)) {
    if (found.length === limit) return { found, more: true, warnings: warningsOf(pace, context) };
    found.push({ path, inMetadata });
  }
  return { found, warnings: warningsOf(pace, context) };
}
